//! Puts the nodes of a cluster under "bisim fuzz --exec". It is the same for every cluster.
//!
//! All nodes live in this process. Bisim decides which message arrives and which timer fires next.
//! A handler returns false, and changes nothing, if its event does not apply to the node.
//! A run must repeat exactly, so use no threads, no real clock and no iteration over a HashMap.
#![allow(dead_code, clippy::type_complexity)]

use serde_json::{Value, json};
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
/// Proposes a change of membership, given the positions of a target and of another node.
pub type Change<N> = fn(&mut N, &mut Context<N>, usize, usize) -> bool;

/// See docs/bisim/reference/fuzz.md for the fields.
pub struct Cluster<N: Node> {
    pub name: &'static str,
    pub nodes: Vec<&'static str>,
    /// "fifo", "unordered", or an object with order, loss, duplication and partitions.
    pub network: Value,
    pub rules: Option<&'static str>,
    pub timers: Vec<(&'static str, Handler<N>)>,
    pub timeouts: Vec<(&'static str, Handler<N>)>,
    pub faults: Vec<(&'static str, Handler<N>)>,
    pub changes: Vec<(&'static str, Change<N>)>,
    pub write: Option<fn(&mut N, &mut Context<N>, u64, Call) -> bool>,
    pub read: Option<fn(&mut N, &mut Context<N>, Call) -> bool>,
    pub restarts: bool,
    pub reconnect: Option<fn(&mut N, &mut Context<N>, usize)>,
    pub tick_ms: Option<u64>,
    pub on_time: Option<fn(&mut N, &mut Context<N>)>,
    pub converge: Option<Vec<&'static str>>,
    pub tolerates: Option<usize>,
    pub needs_elections: bool,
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
            changes: Vec::new(),
            write: None,
            read: None,
            restarts: false,
            reconnect: None,
            tick_ms: None,
            on_time: None,
            converge: None,
            tolerates: None,
            needs_elections: false,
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
            "changes": Vec::from_iter(self.changes.iter().map(|change| change.0)),
            "tolerates": self.tolerates, "needsElections": self.needs_elections,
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
            "change" => {
                let found = self.changes.iter().find(|change| request["name"] == change.0);
                applies = found.expect("a declared change").1(node, context, index("target"), index("other"))
            }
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
