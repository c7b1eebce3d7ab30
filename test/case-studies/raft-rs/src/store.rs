//! The state machine, and the storage that the library reads.

use raft::prelude::*;
use raft::{Error, GetEntriesContext, Result, StorageError};
use serde_json::json;

#[derive(Clone, Default)]
pub struct State {
    pub index: u64,
    pub term: u64,
    pub members: ConfState,
    pub config_index: u64,
    pub applied: Vec<u64>,
}

impl State {
    pub fn of(snapshot: &Snapshot) -> Self {
        let (config_index, applied) = serde_json::from_slice(&snapshot.data).unwrap();
        let metadata = snapshot.get_metadata();
        let members = metadata.get_conf_state().clone();
        State { index: metadata.index, term: metadata.term, members, config_index, applied }
    }
}

#[derive(Clone, Default)]
pub struct Log {
    pub hard_state: HardState,
    pub snapshot: State,
    pub entries: Vec<Entry>,
}

impl Log {
    pub fn position(&self, index: u64) -> usize {
        (index - self.snapshot.index - 1) as usize
    }
}

/// What has been written, but perhaps not flushed.
pub struct Store {
    pub log: Log,
    pub state: State,
}

impl Storage for Store {
    fn initial_state(&self) -> Result<RaftState> {
        Ok(RaftState::new(self.log.hard_state.clone(), self.log.snapshot.members.clone()))
    }

    fn entries(&self, low: u64, high: u64, max_size: impl Into<Option<u64>>, _: GetEntriesContext) -> Result<Vec<Entry>> {
        if low <= self.log.snapshot.index {
            return Err(Error::Store(StorageError::Compacted));
        }
        let mut entries = self.log.entries[self.log.position(low)..self.log.position(high)].to_vec();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> Result<u64> {
        match index.cmp(&self.log.snapshot.index) {
            std::cmp::Ordering::Less => Err(Error::Store(StorageError::Compacted)),
            std::cmp::Ordering::Equal => Ok(self.log.snapshot.term),
            std::cmp::Ordering::Greater => {
                let entry = self.log.entries.get(self.log.position(index));
                entry.map(|entry| entry.term).ok_or(Error::Store(StorageError::Unavailable))
            }
        }
    }

    fn first_index(&self) -> Result<u64> {
        Ok(self.log.snapshot.index + 1)
    }

    fn last_index(&self) -> Result<u64> {
        Ok(self.log.snapshot.index + self.log.entries.len() as u64)
    }

    /// Sends the current state, as TiKV does. A new member would reject an older one, which does not name it.
    fn snapshot(&self, request_index: u64, _to: u64) -> Result<Snapshot> {
        if self.state.index < request_index {
            return Err(Error::Store(StorageError::SnapshotTemporarilyUnavailable));
        }
        let mut snapshot = Snapshot::default();
        snapshot.data = json!([self.state.config_index, self.state.applied]).to_string().into();
        let metadata = snapshot.mut_metadata();
        (metadata.index, metadata.term) = (self.state.index, self.state.term);
        metadata.set_conf_state(self.state.members.clone());
        Ok(snapshot)
    }
}
