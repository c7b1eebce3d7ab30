//! The code under test. Clients wait in a FIFO queue, line. A refused call returns false.

#[derive(Default)]
pub struct Lock {
    pub holder: Option<String>,
    pub line: Vec<String>,
}

impl Lock {
    pub fn ask(&mut self, client: &str) -> bool {
        if self.holder.as_deref() == Some(client) || self.line.iter().any(|c| c == client) {
            return false;
        }
        self.line.push(client.to_owned());
        true
    }

    pub fn grant(&mut self) -> bool {
        if self.holder.is_some() || self.line.is_empty() {
            return false;
        }
        self.holder = Some(self.line.remove(0));
        true
    }

    pub fn give_back(&mut self, client: &str) -> bool {
        if self.holder.as_deref() != Some(client) {
            return false;
        }
        self.holder = None;
        true
    }
}
