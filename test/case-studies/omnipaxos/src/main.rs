//! OmniPaxos under `bisim fuzz`. With the argument `--snapshots`, the entries support snapshots.

#[path = "../../../../conformance/templates/cluster/rust/adapter/src/bisim.rs"]
mod bisim;

use bisim::{Call, Cluster, Context, Node};
use omnipaxos::storage::{Entry, Snapshot, StopSign, Storage, StorageOp, StorageResult};
use omnipaxos::{ballot_leader_election::Ballot, messages::Message, util::LogEntry};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use omnipaxos_storage::memory_storage::MemoryStorage;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{cell::RefCell, collections::BTreeMap, rc::Rc};

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Write(u64);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct List(Vec<u64>);

impl Entry for Write {
    type Snapshot = List;
}

impl Snapshot<Write> for List {
    fn create(entries: &[Write]) -> Self {
        List(entries.iter().map(|each| each.0).collect())
    }
    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }
    fn use_snapshots() -> bool {
        std::env::args().any(|each| each == "--snapshots")
    }
}

/// The library's own storage, shared so that it outlives a node.
#[derive(Clone, Default)]
struct Disk(Rc<RefCell<MemoryStorage<Write>>>);

macro_rules! delegate {
    ($this:ty; $($name:ident($($arg:ident: $type:ty),*) -> $result:ty;)*) => {
        $(fn $name(self: $this, $($arg: $type),*) -> StorageResult<$result> {
            self.0.borrow_mut().$name($($arg),*)
        })*
    };
}

impl Storage<Write> for Disk {
    delegate! { &mut Self;
        write_atomically(ops: Vec<StorageOp<Write>>) -> ();
        append_entry(entry: Write) -> ();
        append_entries(entries: Vec<Write>) -> ();
        append_on_prefix(from: usize, entries: Vec<Write>) -> ();
        set_promise(ballot: Ballot) -> ();
        set_decided_idx(index: usize) -> ();
        set_accepted_round(ballot: Ballot) -> ();
        set_stopsign(sign: Option<StopSign>) -> ();
        trim(index: usize) -> ();
        set_compacted_idx(index: usize) -> ();
        set_snapshot(snapshot: Option<List>) -> ();
    }
    delegate! { &Self;
        get_decided_idx() -> usize;
        get_accepted_round() -> Option<Ballot>;
        get_entries(from: usize, to: usize) -> Vec<Write>;
        get_log_len() -> usize;
        get_suffix(from: usize) -> Vec<Write>;
        get_promise() -> Option<Ballot>;
        get_stopsign() -> Option<StopSign>;
        get_compacted_idx() -> usize;
        get_snapshot() -> Option<List>;
    }
}

struct Server {
    paxos: OmniPaxos<Write, Disk>,
    calls: BTreeMap<u64, Call>,
}

impl Server {
    /// Returns the values in the snapshot, and the decided values after it.
    fn read(&self) -> (Vec<u64>, Vec<u64>) {
        let (mut snapshot, mut decided) = (Vec::new(), Vec::new());
        for entry in self.paxos.read_decided_suffix(0).unwrap_or_default() {
            match entry {
                LogEntry::Snapshotted(entry) => snapshot = entry.snapshot.0,
                LogEntry::Decided(Write(value)) => decided.push(value),
                other => panic!("the decided log holds {other:?}"),
            }
        }
        (snapshot, decided)
    }

    /// Calls the library, sends its messages, and acknowledges the writes that are now decided.
    fn step(
        &mut self,
        context: &mut Context<Self>,
        call: impl FnOnce(&mut OmniPaxos<Write, Disk>),
    ) -> bool {
        call(&mut self.paxos);
        let mut messages = Vec::new();
        self.paxos.take_outgoing_messages(&mut messages);
        for message in messages {
            context.send(message.get_receiver() as usize - 1, message);
        }
        let (snapshot, decided) = self.read();
        for call in snapshot.iter().chain(&decided).filter_map(|value| self.calls.remove(value)) {
            context.ok(call, ());
        }
        true
    }
}

impl Node for Server {
    type Message = Message<Write>;
    type Disk = Disk;

    fn start(context: &mut Context<Self>) -> Self {
        let nodes = (1..=context.node_count as u64).collect();
        let cluster = ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None };
        let config = ServerConfig {
            pid: context.index as u64 + 1,
            election_tick_timeout: 1,
            resend_message_tick_timeout: 2,
            flush_batch_tick_timeout: 1,
            batch_size: 1 + context.seed as usize % 2,
            buffer_size: 16,
            ..ServerConfig::default()
        };
        let paxos = cluster.build_for_server(config, context.disk.clone()).unwrap();
        let mut server = Server { paxos, calls: BTreeMap::new() };
        server.step(context, |_| {});
        server
    }

    fn receive(&mut self, context: &mut Context<Self>, _: usize, message: Self::Message) {
        self.step(context, |paxos| paxos.handle_incoming(message));
    }

    fn view(&self, _: &Context<Self>) -> Value {
        let (snapshot, decided) = self.read();
        let Ballot { n, priority, pid, .. } = self.paxos.get_promise();
        json!({
            "promised": [n, priority, pid], "base": self.paxos.get_compacted_idx(),
            "decided": decided, "applied": ([snapshot, decided].concat()),
            // No rule reads these fields. They tell states apart, which guides the search.
            "round": n, "accepted": self.paxos.get_accepted_idx(),
            "leads": pid == self.paxos.get_pid(),
            "synchronized": matches!(self.paxos.get_current_leader(), Some((_, true))),
        })
    }
}

fn main() -> std::io::Result<()> {
    let mut cluster = Cluster::<Server> {
        network: json!("fifo"),
        rules: Some("log"),
        timers: vec![("tick", |server, context| server.step(context, OmniPaxos::tick))],
        write: Some(|server, context, value, call| {
            server.calls.insert(value, call);
            server.step(context, |paxos| paxos.append(Write(value)).unwrap())
        }),
        restarts: true,
        reconnect: Some(|server, context, peer| {
            server.step(context, |paxos| paxos.reconnected(peer as u64 + 1));
        }),
        ..Cluster::new("omnipaxos")
    };
    if List::use_snapshots() {
        cluster.faults.push(("snapshot", |server, context| {
            server.paxos.get_decided_idx() > server.paxos.get_compacted_idx()
                && server.step(context, |paxos| paxos.snapshot(None, true).unwrap())
        }));
    }
    cluster.serve()
}
