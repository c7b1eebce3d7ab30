//! Foca, a SWIM membership library, under `bisim fuzz`. Each node counts itself as a live member,
//! so the nodes converge only when each knows the current identity of all, and suspects none.
//! The argument `--workaround` avoids the bugs that the programs in bin/ show.

#[path = "../../../../conformance/templates/cluster/rust/adapter/src/bisim.rs"]
mod bisim;

use bisim::{Cluster, Context, Node};
use foca::{AccumulatingRuntime, Config, Foca, Identity, NoCustomBroadcast, OwnedNotification};
use foca::{Codec, Header, Member, Message, PeriodicParams, PostcardCodec, State, Timer};
use rand::{rngs::SmallRng, SeedableRng};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{collections::BTreeSet, num::NonZeroUsize, time::Duration};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Id {
    node: usize,
    generation: u32,
}

/// The node through which the others join.
const SEED: Id = Id { node: 0, generation: 0 };

impl Identity for Id {
    type Addr = usize;

    fn renew(&self) -> Option<Self> {
        Some(Id { generation: self.generation + 1, ..*self })
    }
    fn addr(&self) -> usize {
        self.node
    }
    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.generation > other.generation
    }
}

struct Peer {
    foca: Foca<Id, PostcardCodec, SmallRng, NoCustomBroadcast>,
    runtime: AccumulatingRuntime<Id>,
    now: Duration,
    timers: Vec<(Duration, Timer<Id>)>,
    /// The other members, as an application learns them from notifications.
    members: BTreeSet<Id>,
    /// The current suspicions, each with the time at which it should have ended.
    suspicions: Vec<(Member<Id>, Duration)>,
    has_workaround: bool,
}

impl Peer {
    fn settle(&mut self, context: &mut Context<Self>) -> bool {
        context.disk = self.foca.identity().generation;
        while let Some((to, data)) = self.runtime.to_send() {
            context.send(to.node, data.to_vec());
        }
        while let Some((delay, timer)) = self.runtime.to_schedule() {
            self.timers.push((self.now + delay, timer));
        }
        self.timers.sort();
        while let Some(notification) = self.runtime.to_notify() {
            match notification {
                OwnedNotification::MemberUp(id) => _ = self.members.insert(id),
                OwnedNotification::MemberDown(id) => _ = self.members.remove(&id),
                OwnedNotification::Rename(old, new) if self.members.remove(&old) => {
                    _ = self.members.insert(new)
                }
                _ => {}
            }
        }
        true
    }

    fn suspects(&self) -> impl Iterator<Item = &Member<Id>> {
        self.foca.iter_members().filter(|each| each.state() == State::Suspect)
    }

    /// Foca does not promise that a suspicion ends unless the suspect hears of it, so this sends each
    /// overdue suspicion to its suspect. Refuting it is still up to the library.
    fn repeat_overdue_suspicions(&mut self, context: &mut Context<Self>) {
        let deadline = |suspect: &Member<Id>| {
            let known = self.suspicions.iter().find(|(member, _)| member == suspect);
            known.map_or(self.now + Config::simple().suspect_to_down_after, |(_, due)| *due)
        };
        self.suspicions = self.suspects().map(|each| (each.clone(), deadline(each))).collect();
        for (suspect, _) in self.suspicions.iter().filter(|(_, due)| *due < self.now) {
            // Foca does not expose its own incarnation, and the lowest one overrides nothing.
            let (src, dst) = (*self.foca.identity(), *suspect.id());
            let header = Header { src, src_incarnation: 0, dst, message: Message::Gossip };
            let mut data = Vec::new();
            PostcardCodec.encode_header(&header, &mut data).unwrap();
            data.extend(1u16.to_be_bytes()); // The number of updates.
            PostcardCodec.encode_member(suspect, &mut data).unwrap();
            context.send(dst.node, data);
        }
    }

    fn fire_next_timer(&mut self, context: &mut Context<Self>) -> bool {
        if self.timers.is_empty() {
            return false;
        }
        let (due, timer) = self.timers.remove(0);
        self.now = due;
        self.foca.handle_timer(timer, &mut self.runtime).unwrap();
        self.repeat_overdue_suspicions(context);
        self.settle(context)
    }

    fn join(&mut self, context: &mut Context<Self>) -> bool {
        if context.index == SEED.node
            || self.foca.iter_members().any(|each| each.id().node == SEED.node)
        {
            return false;
        }
        self.foca.announce(SEED, &mut self.runtime).unwrap();
        self.settle(context)
    }
}

impl Node for Peer {
    type Message = Vec<u8>;
    /// The generation of the node's latest identity.
    type Disk = u32;

    fn start(context: &mut Context<Self>) -> Self {
        context.disk += 1;
        let id = Id { node: context.index, generation: context.disk };
        let periodic = Some(PeriodicParams {
            frequency: Duration::from_secs(5),
            num_members: NonZeroUsize::MIN,
        });
        let config = Config {
            notify_down_members: true,
            remove_down_after: None,
            periodic_announce: periodic.clone(),
            periodic_announce_to_down_members: periodic,
            ..Config::simple()
        };
        let foca = Foca::new(
            id,
            config,
            SmallRng::seed_from_u64(context.seed + id.node as u64),
            PostcardCodec,
        );
        Peer {
            foca,
            runtime: AccumulatingRuntime::new(),
            now: Duration::ZERO,
            timers: Vec::new(),
            members: BTreeSet::new(),
            suspicions: Vec::new(),
            has_workaround: std::env::args().any(|each| each == "--workaround"),
        }
    }

    fn receive(&mut self, context: &mut Context<Self>, from: usize, data: Vec<u8>) {
        if self.has_workaround && from == context.index {
            // Foca announces itself to its own earlier identity, and would reject the message.
            return;
        }
        self.foca.handle_data(&data, &mut self.runtime).unwrap();
        if self.has_workaround {
            // An empty update restarts the timers that a change of identity has stopped.
            self.foca.apply_many(std::iter::empty(), false, &mut self.runtime).unwrap();
        }
        self.settle(context);
    }

    fn view(&self, _: &Context<Self>) -> Value {
        let suspects = Vec::from_iter(self.suspects().map(Member::id));
        let trusted = self.members.iter().filter(|id| !suspects.contains(id));
        let alive = BTreeSet::from_iter(
            trusted.chain([self.foca.identity()]).map(|id| (id.node, id.generation)),
        );
        json!({ "alive": alive, "suspects": suspects.len(), "generation": self.foca.identity().generation })
    }
}

fn main() -> std::io::Result<()> {
    let cluster = Cluster::<Peer> {
        nodes: vec!["a", "b", "c", "d"],
        timers: vec![("next", Peer::fire_next_timer), ("join", Peer::join)],
        restarts: true,
        converge: Some(vec!["alive"]),
        ..Cluster::new("foca")
    };
    cluster.serve()
}
