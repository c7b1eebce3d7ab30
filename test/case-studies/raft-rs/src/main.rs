//! raft-rs under `bisim fuzz`, with writes, ReadIndex reads, changes of membership, transfers of
//! leadership, snapshots and restarts. In some runs, flushing and applying are events of their own.

#[path = "../../../../conformance/templates/cluster/rust/adapter/src/bisim.rs"]
mod bisim;
mod store;

use bisim::{Call, Cluster, Node};
use protobuf::Message as _;
use raft::prelude::*;
use raft::{Error, ProgressState, StateRole, INVALID_ID};
use serde_json::{json, Map, Value};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use store::{Log, State, Store};
use ConfChangeType::{AddLearnerNode, AddNode, RemoveNode};

/// The library numbers its nodes from 1, and uses 0 for none.
const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];
const ELECTION_TICKS: usize = 10;

type Context = bisim::Context<Server>;

/// Chooses the options of a run, in the same way at every node.
struct Choices(u64);

impl Choices {
    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        self.0 = (self.0 ^ self.0 >> 29).wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        choices[(self.0 >> 40) as usize % choices.len()]
    }
}

#[derive(Default)]
struct Disk {
    log: Log,
    /// ReadIndex needs a context that is unique, even across restarts.
    read_count: u64,
}

/// A Ready that has been written, with the messages that must wait until it is flushed.
struct Unflushed {
    number: u64,
    /// None if the library does not ask for an fsync, so that a crash loses the write.
    log: Option<Log>,
    messages: Vec<Message>,
}

struct Server {
    node: RawNode<Store>,
    voters_min: usize,
    joint_transition: ConfChangeTransition,
    delays_flush: bool,
    delays_apply: bool,
    compacts_often: bool,
    snapshot_status: SnapshotStatus,
    unflushed: VecDeque<Unflushed>,
    unapplied: Vec<Entry>,
    writes: BTreeMap<u64, Call>,
    reads: BTreeMap<Vec<u8>, Call>,
    /// The reads that the leader has confirmed, and that wait for their index to be applied.
    confirmed: Vec<ReadState>,
    forwarded_reads: BTreeSet<Vec<u8>>,
}

/// Returns 0 for a change of membership, and for the empty entry of a new leader.
fn value_of(entry: &Entry) -> u64 {
    if entry.get_entry_type() != EntryType::EntryNormal || entry.data.is_empty() {
        return 0;
    }
    u64::from_le_bytes(entry.data[..].try_into().unwrap())
}

fn send(context: &mut Context, messages: Vec<Message>) {
    for message in messages {
        context.send(message.to as usize - 1, message);
    }
}

impl Node for Server {
    type Message = Message;
    type Disk = Disk;

    fn start(context: &mut Context) -> Self {
        let mut choices = Choices(context.seed);
        let (first_voters, log) = (choices.pick(&[3, 3, 3, 4, 5]), &mut context.disk.log);
        let has_learner = choices.pick(&[false, false, true]) && first_voters < 5;
        // Spare nodes get the first configuration too, because no entry contains it.
        if log.snapshot.index == 0 {
            log.snapshot.members.voters = (1..=first_voters).collect();
            log.snapshot.members.learners = Vec::from_iter(has_learner.then_some(first_voters + 1));
        }
        // An entry has about 14 bytes, so a backlog usually takes several messages.
        let message_bytes = choices.pick(&[1, 30, 64]);
        let config = Config {
            id: context.index as u64 + 1,
            applied: log.snapshot.index,
            heartbeat_tick: 1,
            election_tick: ELECTION_TICKS,
            // This leaves no room for the random part of the timeout.
            max_election_tick: ELECTION_TICKS + 1,
            max_size_per_msg: message_bytes,
            max_inflight_msgs: choices.pick(&[1, 4, 4]),
            max_uncommitted_size: choices.pick(&[message_bytes.max(16), 64]),
            pre_vote: choices.pick(&[false, true]),
            check_quorum: choices.pick(&[false, true]),
            skip_bcast_commit: choices.pick(&[false, false, false, true]),
            batch_append: choices.pick(&[false, false, false, true]),
            ..Config::default()
        };
        let store = Store { log: log.clone(), state: log.snapshot.clone() };
        let mut server = Server {
            node: RawNode::new(&config, store, &slog::Logger::root(slog::Discard, slog::o!())).unwrap(),
            voters_min: choices.pick(&[1, 2, 3, 3]),
            joint_transition: choices.pick(&[ConfChangeTransition::Auto, ConfChangeTransition::Explicit]),
            delays_flush: choices.pick(&[false, false, true]),
            delays_apply: choices.pick(&[false, false, true]),
            compacts_often: choices.pick(&[false, false, true]),
            snapshot_status: choices.pick(&[SnapshotStatus::Finish, SnapshotStatus::Failure]),
            unflushed: VecDeque::new(),
            unapplied: Vec::new(),
            writes: BTreeMap::new(),
            reads: BTreeMap::new(),
            confirmed: Vec::new(),
            forwarded_reads: BTreeSet::new(),
        };
        server.settle(context);
        server
    }

    fn receive(&mut self, context: &mut Context, _from: usize, message: Message) {
        // A duplicate would expose the library's bug that bin/stale_read.rs shows.
        let is_read = message.get_msg_type() == MessageType::MsgReadIndex;
        if is_read && !self.forwarded_reads.insert(message.entries[0].data.to_vec()) {
            return;
        }
        // A snapshot replaces the configuration at once, so no older change may be applied after it.
        if message.get_msg_type() == MessageType::MsgSnapshot {
            while self.apply(context) | self.settle(context) {}
        }
        match self.node.step(message) {
            // A response may come from a node that has been removed since.
            Err(Error::StepPeerNotFound) => {}
            result => result.unwrap(),
        }
        self.settle(context);
    }

    fn view(&self, context: &Context) -> Value {
        let (raft, store, durable) = (&self.node.raft, self.node.store(), &context.disk.log);
        let name = |id: u64| id.checked_sub(1).map(|index| NAMES[index as usize]);
        let names = |ids: &[u64]| Vec::from_iter((1..=5).filter(|id| ids.contains(id)).map(name));
        let entries = |entries: &[Entry]| {
            Value::from_iter(entries.iter().map(|entry| match entry.get_entry_type() {
                EntryType::EntryNormal => json!({ "term": entry.term, "value": value_of(entry) }),
                _ => json!({ "term": entry.term, "value": 0, "change": true }),
            }))
        };
        // There is no `next`, because a late rejection may lower it to `match`, which does no harm.
        let mut matched = Map::new();
        for (id, progress) in raft.prs().iter().filter(|_| self.is_leader()) {
            matched.insert(name(*id).unwrap().into(), progress.matched.into());
        }
        let members = raft.prs().conf().to_conf_state();
        let mut view = json!({
            "term": raft.term, "vote": name(raft.vote), "role": format!("{:?}", raft.state),
            "commit": raft.raft_log.committed, "base": raft.raft_log.first_index() - 1,
            "applied": store.state.applied, "match": matched,
            "voters": names(&members.voters), "outgoingVoters": names(&members.voters_outgoing),
            "learners": names(&members.learners), "configIndex": store.state.config_index,
            "durable": { "term": durable.hard_state.term, "vote": name(durable.hard_state.vote) },
        });
        let log = raft.raft_log.all_entries();
        view["log"] = entries(&log);
        if view["base"] != durable.snapshot.index || log != durable.entries {
            view["durable"]["base"] = durable.snapshot.index.into();
            view["durable"]["log"] = entries(&durable.entries);
        }
        view
    }
}

impl Server {
    /// The loop that the library requires of an application. Returns whether there was anything to do.
    fn settle(&mut self, context: &mut Context) -> bool {
        let has_work = self.node.has_ready();
        while self.node.has_ready() {
            let mut ready = self.node.ready();
            send(context, ready.take_messages());
            let store = self.node.mut_store();
            if !ready.snapshot().is_empty() {
                store.state = State::of(ready.snapshot());
                (store.log.snapshot, store.log.entries) = (store.state.clone(), Vec::new());
            }
            if let Some(first) = ready.entries().first() {
                store.log.entries.truncate(store.log.position(first.index));
                store.log.entries.extend_from_slice(ready.entries());
            }
            if let Some(hard_state) = ready.hs() {
                store.log.hard_state = hard_state.clone();
            }
            let (log, messages) = (ready.must_sync().then(|| store.log.clone()), ready.take_persisted_messages());
            self.unflushed.push_back(Unflushed { number: ready.number(), log, messages });
            self.unapplied.extend(ready.take_committed_entries());
            self.confirmed.extend(ready.take_read_states());
            let (must_sync, snapshot_index) = (ready.must_sync(), ready.snapshot().get_metadata().index);
            self.node.advance_append_async(ready);
            // The library panics if it campaigns before a snapshot is flushed and reported as applied.
            if snapshot_index > 0 {
                self.flush(context, usize::MAX);
                self.node.advance_apply_to(snapshot_index);
            }
            if !self.delays_flush || !must_sync && self.unflushed.len() == 1 {
                self.flush(context, 1);
            }
            if !self.delays_apply {
                self.apply(context);
            }
        }
        let state = &self.node.store().state;
        for read in self.confirmed.iter().filter(|read| read.index <= state.index) {
            if let Some(call) = self.reads.remove(&read.request_ctx) {
                context.ok(call, state.applied.clone());
            }
        }
        self.confirmed.retain(|read| read.index > state.index);
        has_work
    }

    /// Makes up to `count` writes durable, oldest first.
    fn flush(&mut self, context: &mut Context, count: usize) -> bool {
        let count = count.min(self.unflushed.len());
        for write in self.unflushed.drain(..count) {
            if let Some(log) = write.log {
                context.disk.log = log;
            }
            self.node.on_persist_ready(write.number);
            send(context, write.messages);
        }
        count > 0
    }

    fn apply(&mut self, context: &mut Context) -> bool {
        let entries = std::mem::take(&mut self.unapplied);
        for entry in &entries {
            if entry.get_entry_type() == EntryType::EntryConfChangeV2 {
                let change = ConfChangeV2::parse_from_bytes(&entry.data).unwrap();
                let members = self.node.apply_conf_change(&change).unwrap();
                let state = &mut self.node.mut_store().state;
                (state.members, state.config_index) = (members, entry.index);
            }
            let state = &mut self.node.mut_store().state;
            (state.index, state.term) = (entry.index, entry.term);
            if value_of(entry) != 0 {
                state.applied.push(value_of(entry));
                if let Some(call) = self.writes.remove(&value_of(entry)) {
                    context.ok(call, ());
                }
            }
        }
        // The library leaves it to the application to depose a leader that has lost its vote.
        if self.is_leader() && !self.node.raft.promotable() {
            let term = self.node.raft.term;
            self.node.raft.become_follower(term, INVALID_ID);
        }
        if let Some(last) = entries.last() {
            self.node.advance_apply_to(last.index);
        }
        !entries.is_empty()
    }

    fn is_leader(&self) -> bool {
        self.node.raft.state == StateRole::Leader
    }

    fn heartbeat(&mut self, context: &mut Context) -> bool {
        let is_leader = self.is_leader();
        if is_leader {
            self.node.tick();
            self.settle(context);
        }
        is_leader
    }

    /// Ticks until the node campaigns. A node that may not campaign only ends its leader's lease.
    fn expire(&mut self, context: &mut Context) -> bool {
        let raft = &self.node.raft;
        if self.is_leader() || !raft.promotable() && raft.election_elapsed >= ELECTION_TICKS {
            return false;
        }
        (0..ELECTION_TICKS).any(|_| self.node.tick());
        self.settle(context);
        true
    }

    /// Does the transport's duty. Until then, a leader sends that follower no entries.
    fn report_snapshots(&mut self, context: &mut Context) -> bool {
        let progress = self.node.raft.prs().iter();
        let ids = Vec::from_iter(progress.filter(|(_, p)| p.state == ProgressState::Snapshot).map(|(id, _)| *id));
        ids.iter().for_each(|id| self.node.report_snapshot(*id, self.snapshot_status));
        self.settle(context) | !ids.is_empty()
    }

    fn report_unreachable(&mut self, context: &mut Context) -> bool {
        let own = self.node.raft.id;
        (1..=5).filter(|id| *id != own).for_each(|id| self.node.report_unreachable(id));
        self.settle(context) | self.is_leader()
    }

    /// Asks the leader to hand over to this node.
    fn transfer(&mut self, context: &mut Context) -> bool {
        if self.is_leader() {
            return false;
        }
        self.node.transfer_leader(self.node.raft.id);
        self.settle(context)
    }

    /// The shorter log becomes durable with the next fsync.
    fn compact(&mut self, _: &mut Context) -> bool {
        let Store { log, state } = self.node.mut_store();
        let count = log.position(state.index + 1);
        if count > 0 {
            log.entries.drain(..count);
            log.snapshot = state.clone();
        }
        count > 0
    }

    /// Is false if the library has dropped a proposal, for example during a transfer.
    fn is_accepted(&mut self, context: &mut Context, result: raft::Result<()>) -> bool {
        if result == Err(Error::ProposalDropped) {
            return false;
        }
        result.unwrap();
        self.settle(context);
        true
    }

    /// Only a leader takes writes, because the network would duplicate a forwarded one.
    fn write(&mut self, context: &mut Context, value: u64, call: Call) -> bool {
        if !self.is_leader() {
            return false;
        }
        let result = self.node.propose(Vec::new(), value.to_le_bytes().to_vec());
        if result.is_ok() {
            self.writes.insert(value, call);
        }
        self.is_accepted(context, result)
    }

    fn read(&mut self, context: &mut Context, call: Call) -> bool {
        if self.node.raft.leader_id == INVALID_ID {
            return false;
        }
        context.disk.read_count += 1;
        let key = format!("{}{}", NAMES[context.index], context.disk.read_count).into_bytes();
        self.reads.insert(key.clone(), call);
        self.node.read_index(key);
        self.settle(context);
        true
    }

    /// This is the application's duty, unless it has passed that to the library.
    fn leave_joint(&mut self, context: &mut Context) -> bool {
        let (raft, members) = (&self.node.raft, &self.node.store().state.members);
        if !self.is_leader() || members.voters_outgoing.is_empty() || members.auto_leave || raft.has_pending_conf() {
            return false;
        }
        let result = self.node.propose_conf_change(Vec::new(), ConfChangeV2::default());
        self.is_accepted(context, result)
    }

    /// Two steps enter a joint configuration. The library refuses while a change is pending.
    fn change(&mut self, context: &mut Context, steps: &[(ConfChangeType, usize)]) -> bool {
        let members = self.node.raft.prs().conf().to_conf_state();
        let (mut proposal, mut voter_count) = (ConfChangeV2::default(), members.voters.len());
        for &(step, index) in steps {
            let id = index as u64 + 1;
            match (step, members.voters.contains(&id), members.learners.contains(&id)) {
                (AddNode, true, _) | (AddLearnerNode, _, true) | (RemoveNode, false, false) => return false,
                (AddNode, false, _) => voter_count += 1,
                (_, true, _) => voter_count -= 1,
                _ => {}
            }
            proposal.changes.push(ConfChangeSingle { change_type: step, node_id: id, ..Default::default() });
        }
        if !self.is_leader() || voter_count < self.voters_min {
            return false;
        }
        if steps.len() > 1 {
            proposal.transition = self.joint_transition;
        }
        let result = self.node.propose_conf_change(Vec::new(), proposal);
        // Even a change that the library drops can count as pending.
        self.is_accepted(context, result);
        true
    }
}

fn main() -> std::io::Result<()> {
    Cluster::<Server> {
        nodes: NAMES.to_vec(),
        rules: Some("raft"),
        restarts: true,
        write: Some(Server::write),
        read: Some(Server::read),
        timers: vec![
            ("heartbeat", Server::heartbeat),
            ("flush", |s, c| s.flush(c, usize::MAX) | s.settle(c)),
            ("apply", |s, c| s.apply(c) | s.settle(c)),
            ("snapshot-sent", Server::report_snapshots),
            ("leave-joint", Server::leave_joint),
            ("compact-often", |s, c| s.compacts_often && s.compact(c)),
        ],
        timeouts: vec![("election", Server::expire)],
        faults: vec![
            ("compact", Server::compact),
            ("transfer", Server::transfer),
            ("flush-oldest", |s, c| s.flush(c, 1) | s.settle(c)),
            ("unreachable", Server::report_unreachable),
        ],
        changes: vec![
            ("addVoter", |s, c, target, _| s.change(c, &[(AddNode, target)])),
            ("addLearner", |s, c, target, _| s.change(c, &[(AddLearnerNode, target)])),
            ("remove", |s, c, target, _| s.change(c, &[(RemoveNode, target)])),
            ("replace", |s, c, target, other| s.change(c, &[(AddNode, target), (RemoveNode, other)])),
            ("swapRoles", |s, c, target, other| s.change(c, &[(AddNode, target), (AddLearnerNode, other)])),
            ("addTwo", |s, c, target, other| s.change(c, &[(AddNode, target), (AddNode, other)])),
            ("removeTwo", |s, c, target, other| s.change(c, &[(RemoveNode, target), (RemoveNode, other)])),
        ],
        ..Cluster::new("raft-rs")
    }
    .serve()
}
