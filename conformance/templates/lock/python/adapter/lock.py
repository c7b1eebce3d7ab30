"""The code under test. Clients wait in a FIFO queue, line. A refused call returns False."""


class Lock:
    def __init__(self):
        self.holder = None
        self.line = []

    def ask(self, client):
        if client == self.holder or client in self.line:
            return False
        self.line.append(client)
        return True

    def grant(self):
        if self.holder is not None or not self.line:
            return False
        self.holder = self.line.pop(0)
        return True

    def give_back(self, client):
        if client != self.holder:
            return False
        self.holder = None
        return True
