// The Rust example of `bisim init --fuzz`: the helper that speaks the fuzzer's protocol, and a small
// Paxos that uses it.

const manifest = `[package]
name = "adapter"
version = "0.1.0"
edition = "2021"

[dependencies]
serde_json = "1"

# Keeps the adapter out of any workspace around it.
[workspace]
`;

const helperSource = String.raw`//! Puts the nodes of a cluster under "bisim fuzz --exec". It is the same for every cluster.
//!
//! All nodes live in this process. Bisim decides which message arrives and which timer fires next.
//! A handler returns false, and changes nothing, if its event does not apply to the node.
//! A run must repeat exactly, so use no threads, no real clock and no iteration over a HashMap.
#![allow(dead_code)]

use serde_json::{json, Value};
use std::fmt::Debug;
use std::io::{self, BufRead, Write};
use std::panic::{self, AssertUnwindSafe};
use std::sync::Mutex;

pub trait Node: Sized {
    type Message: Clone + Debug;
    /// What survives a restart.
    type Disk: Default;

    fn start(context: &mut Context<Self>) -> Self;
    fn receive(&mut self, context: &mut Context<Self>, from: usize, message: Self::Message);
    /// The node's state for the rules.
    fn view(&self, context: &Context<Self>) -> Value;
}

/// What a node gets from Bisim.
pub struct Context<N: Node> {
    /// The node's position in the cluster's list of nodes.
    pub index: usize,
    pub node_count: usize,
    pub disk: N::Disk,
    /// The run's seed, for the node's random numbers.
    pub seed: u64,
    /// The virtual time, which advances only if the cluster has a tick_ms.
    pub now_ms: u64,
    sent: Vec<(usize, N::Message)>,
    answers: Vec<Value>,
}

/// A client's call, to be answered at once or during a later event. Until then, its outcome is unknown.
#[derive(Clone, Copy, Debug)]
pub struct Call(u64);

impl<N: Node> Context<N> {
    pub fn send(&mut self, to: usize, message: N::Message) {
        self.sent.push((to, message));
    }

    /// A write passes (). A read passes the latest value, if any, or the list of all values in order.
    pub fn ok(&mut self, call: Call, result: impl Into<Value>) {
        self.answers.push(json!({ "id": call.0, "ok": true, "result": result.into() }));
    }

    /// Promises that the call has had no effect, and never will.
    pub fn fail(&mut self, call: Call) {
        self.answers.push(json!({ "id": call.0, "ok": false }));
    }
}

pub type Handler<N> = fn(&mut N, &mut Context<N>) -> bool;

/// See docs/bisim/fuzz.md for the fields.
pub struct Cluster<N: Node> {
    pub name: &'static str,
    pub nodes: Vec<&'static str>,
    /// "fifo", "unordered", or an object with order, loss, duplication and partitions.
    pub network: Value,
    pub rules: Option<&'static str>,
    pub timers: Vec<(&'static str, Handler<N>)>,
    pub timeouts: Vec<(&'static str, Handler<N>)>,
    pub faults: Vec<(&'static str, Handler<N>)>,
    pub write: Option<fn(&mut N, &mut Context<N>, u64, Call) -> bool>,
    pub read: Option<fn(&mut N, &mut Context<N>, Call) -> bool>,
    pub restarts: bool,
    pub reconnect: Option<fn(&mut N, &mut Context<N>, usize)>,
    pub tick_ms: Option<u64>,
    pub on_time: Option<fn(&mut N, &mut Context<N>)>,
    pub converge: Option<Vec<&'static str>>,
}

struct Run<N: Node> {
    nodes: Vec<(Option<N>, Context<N>)>,
    messages: Vec<N::Message>,
    is_detailed: bool,
}

static LAST_PANIC: Mutex<String> = Mutex::new(String::new());

impl<N: Node> Cluster<N> {
    pub fn new(name: &'static str) -> Self {
        Cluster {
            name,
            nodes: vec!["a", "b", "c"],
            network: json!("unordered"),
            rules: None,
            timers: Vec::new(),
            timeouts: Vec::new(),
            faults: Vec::new(),
            write: None,
            read: None,
            restarts: false,
            reconnect: None,
            tick_ms: None,
            on_time: None,
            converge: None,
        }
    }

    /// Answers Bisim until it closes the input. A panic is reported as a crash of the node.
    pub fn serve(self) -> io::Result<()> {
        panic::set_hook(Box::new(|info| {
            *LAST_PANIC.lock().unwrap() = info.to_string().replacen('\n', " ", 1);
        }));
        let mut run = Run { nodes: Vec::new(), messages: Vec::new(), is_detailed: false };
        for line in io::stdin().lock().lines() {
            let request: Value = serde_json::from_str(&line?)?;
            let reply = panic::catch_unwind(AssertUnwindSafe(|| self.handle(&mut run, &request)))
                .unwrap_or_else(|_| json!({ "error": *LAST_PANIC.lock().unwrap() }));
            io::stdout().write_all(format!("@bisim {reply}\n").as_bytes())?;
            io::stdout().flush()?;
        }
        Ok(())
    }

    fn describe(&self) -> Value {
        let names = |list: &[(&'static str, Handler<N>)]| Vec::from_iter(list.iter().map(|h| h.0));
        json!({
            "version": 1, "name": self.name, "nodes": self.nodes, "network": self.network,
            "rules": self.rules, "timers": names(&self.timers), "timeouts": names(&self.timeouts),
            "faults": names(&self.faults), "write": self.write.is_some(), "read": self.read.is_some(),
            "restarts": self.restarts, "reconnect": self.reconnect.is_some(),
            "tickMs": self.tick_ms, "converge": self.converge,
        })
    }

    fn handle(&self, run: &mut Run<N>, request: &Value) -> Value {
        let number = |key: &str| request[key].as_u64().expect("an integer");
        let index = |key: &str| self.nodes.iter().position(|n| request[key] == *n).expect("a node");
        let op = request["op"].as_str().expect("a request has an op");
        if op == "hello" {
            return self.describe();
        }
        if op == "reset" {
            let context = |index| Context {
                index,
                node_count: self.nodes.len(),
                disk: N::Disk::default(),
                seed: number("seed"),
                now_ms: 0,
                sent: Vec::new(),
                answers: Vec::new(),
            };
            run.nodes = (0..self.nodes.len()).map(|index| (None, context(index))).collect();
            run.messages.clear();
            run.is_detailed = request["detail"] == true;
            return json!({});
        }
        let (node, context) = &mut run.nodes[index("node")];
        if op == "start" {
            *node = None;
        }
        let node = node.get_or_insert_with(|| N::start(context));
        let fire = |lists: &[&Vec<(&str, Handler<N>)>], node: &mut N, context: &mut Context<N>| {
            let found = lists.iter().copied().flatten().find(|h| request["name"] == h.0);
            found.expect("a declared handler").1(node, context)
        };
        let mut applies = true;
        match op {
            "deliver" => {
                node.receive(context, index("from"), run.messages[number("id") as usize].clone())
            }
            "timer" => applies = fire(&[&self.timers, &self.timeouts], node, context),
            "fault" => applies = fire(&[&self.faults], node, context),
            "write" => {
                applies = self.write.unwrap()(node, context, number("value"), Call(number("id")))
            }
            "read" => applies = self.read.unwrap()(node, context, Call(number("id"))),
            "reconnect" => self.reconnect.unwrap()(node, context, index("peer")),
            "time" => {
                context.now_ms = number("nowMs");
                if let Some(on_time) = self.on_time {
                    on_time(node, context);
                }
            }
            _ => assert_eq!(op, "start", "unknown request"),
        }
        if !applies && context.sent.is_empty() && context.answers.is_empty() {
            return json!({ "skipped": true });
        }
        let mut sent = Vec::new();
        for (to, message) in context.sent.drain(..) {
            let mut entry = json!({ "to": self.nodes[to], "id": run.messages.len() });
            if run.is_detailed {
                entry["text"] = format!("{message:?}").into();
            }
            sent.push(entry);
            run.messages.push(message);
        }
        let answers = std::mem::take(&mut context.answers);
        json!({ "view": node.view(context), "sent": sent, "answers": answers })
    }
}
`;

const mainSource = `//! A replicated log under "bisim fuzz": Paxos, with the whole log in each message.
//! Replace Replica with a wrapper around your own node.

mod bisim;

use bisim::{Call, Cluster, Context, Node};
use serde_json::{json, Value};
use std::collections::BTreeMap;

/// A log, and the ballot in which it was proposed. The log of one ballot only grows.
#[derive(Clone, Debug, Default)]
struct Proposal {
    ballot: usize,
    log: Vec<u64>,
}

#[derive(Clone, Debug)]
enum Message {
    Prepare { ballot: usize },
    Promise { ballot: usize, accepted: Proposal },
    Accept { proposal: Proposal, decided: usize },
    Accepted { ballot: usize, length: usize },
}

#[derive(Default)]
struct Disk {
    promised: usize,
    accepted: Proposal,
}

#[derive(Default)]
struct Replica {
    /// The ballot of this node's latest campaign, and the answers to it.
    ballot: usize,
    promises: BTreeMap<usize, Proposal>,
    lengths: BTreeMap<usize, usize>,
    /// Set once a majority has promised.
    log: Option<Vec<u64>>,
    decided: Vec<u64>,
    calls: BTreeMap<u64, Call>,
}

fn rank(proposal: &Proposal) -> (usize, usize) {
    (proposal.ballot, proposal.log.len())
}

fn broadcast(context: &mut Context<Replica>, message: Message) {
    for to in 0..context.node_count {
        context.send(to, message.clone());
    }
}

impl Replica {
    fn campaign(&mut self, context: &mut Context<Self>) -> bool {
        let count = context.node_count;
        self.ballot = (context.disk.promised / count + 1) * count + context.index;
        context.disk.promised = self.ballot;
        self.promises.clear();
        self.lengths.clear();
        self.log = None;
        broadcast(context, Message::Prepare { ballot: self.ballot });
        true
    }

    fn replicate(&mut self, context: &mut Context<Self>) -> bool {
        let Some(log) = self.log.clone() else { return false };
        let proposal = Proposal { ballot: self.ballot, log };
        broadcast(context, Message::Accept { proposal, decided: self.decided.len() });
        true
    }

    fn write(&mut self, context: &mut Context<Self>, value: u64, call: Call) -> bool {
        let Some(log) = &mut self.log else { return false };
        log.push(value);
        self.calls.insert(value, call);
        self.replicate(context)
    }

    fn decide(&mut self, context: &mut Context<Self>, log: &[u64], length: usize) {
        for &value in log.iter().take(length).skip(self.decided.len()) {
            self.decided.push(value);
            if let Some(call) = self.calls.remove(&value) {
                context.ok(call, ());
            }
        }
    }
}

impl Node for Replica {
    type Message = Message;
    type Disk = Disk;

    fn start(_: &mut Context<Self>) -> Self {
        Replica::default()
    }

    fn receive(&mut self, context: &mut Context<Self>, from: usize, message: Message) {
        let majority = context.node_count / 2 + 1;
        match message {
            Message::Prepare { ballot } if ballot >= context.disk.promised => {
                context.disk.promised = ballot;
                let accepted = context.disk.accepted.clone();
                context.send(from, Message::Promise { ballot, accepted });
            }
            Message::Promise { ballot, accepted }
                if ballot == self.ballot && self.log.is_none() =>
            {
                self.promises.insert(from, accepted);
                if self.promises.len() == majority {
                    // To see a failure, change max_by_key to min_by_key: the leader then loses writes.
                    let latest = self.promises.values().max_by_key(|each| rank(each));
                    self.log = latest.map(|each| each.log.clone());
                    self.replicate(context);
                }
            }
            Message::Accept { proposal, decided } if proposal.ballot >= context.disk.promised => {
                let (ballot, length) = rank(&proposal);
                self.decide(context, &proposal.log, decided);
                context.disk.promised = ballot;
                if (ballot, length) > rank(&context.disk.accepted) {
                    context.disk.accepted = proposal;
                }
                context.send(from, Message::Accepted { ballot, length });
            }
            Message::Accepted { ballot, length } if ballot == self.ballot => {
                self.lengths.insert(from, length);
                let holders = self.lengths.values().filter(|&&each| each >= length).count();
                if let Some(log) = self.log.clone().filter(|_| holders >= majority) {
                    self.decide(context, &log, length);
                }
            }
            _ => {}
        }
        if context.disk.promised > self.ballot {
            (self.ballot, self.log) = (0, None);
        }
    }

    fn view(&self, context: &Context<Self>) -> Value {
        json!({ "promised": context.disk.promised, "decided": self.decided, "applied": self.decided })
    }
}

fn main() -> std::io::Result<()> {
    let cluster = Cluster::<Replica> {
        rules: Some("log"),
        timers: vec![("heartbeat", Replica::replicate)],
        timeouts: vec![("election", Replica::campaign)],
        write: Some(Replica::write),
        restarts: true,
        ..Cluster::new("paxos")
    };
    cluster.serve()
}
`;

export const fuzzProject: { files: Readonly<Record<string, string>>; command: string } = {
  command: 'cargo run --quiet --manifest-path adapter/Cargo.toml',
  files: {
    'adapter/Cargo.toml': manifest,
    'adapter/src/bisim.rs': helperSource,
    'adapter/src/main.rs': mainSource,
    'adapter/.gitignore': 'target/\n',
  },
};
