export class Store {
  queued = 0;
  sent = 0;

  async enqueue() {
    if (this.queued + this.sent === 2) return false;
    this.queued += 1;
    return true;
  }

  async count() {
    return this.queued;
  }

  async send(count = this.queued) {
    this.sent += count;
    this.queued = 0;
  }
}

class Connection {
  constructor(store) {
    this.store = store;
  }

  async flush() {
    await this.store.send();
  }
}

export class Mailbox {
  isOpen = true;

  constructor(store) {
    this.store = store;
  }

  async write() {
    const isQueued = await this.store.enqueue();
    if (!this.isOpen) throw new Error('the mailbox was closed');
    return isQueued;
  }

  async close() {
    this.isOpen = false;
  }
}

export const connect = (store) => ({ store, connection: new Connection(store) });

/** Replaces an object too, but that is the code's own work. */
export async function reconnect(client) {
  await Promise.resolve();
  client.connection = new Connection(client.store);
  await client.connection.flush();
}
