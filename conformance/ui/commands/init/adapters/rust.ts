// The Rust example of `bisim init --language`: a lock, and an adapter that performs spec actions on
// it at Bisim's request. The adapter reads one JSON request per line, and a step marked `brief`
// needs no state in the reply if it is refused.

import type { AdapterExample } from './adapterExample.ts';

const manifest = `[package]
name = "adapter"
version = "0.1.0"
edition = "2021"

[dependencies]
serde_json = "1"

# Keeps the adapter out of any workspace around it.
[workspace]
`;

const lockSource = `//! The code under test. Clients wait in a FIFO queue, line. A refused call returns false.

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
`;

const mainSource = String.raw`//! Connects the lock to specs/Lock.tla. The command that runs it is in bisim.config.ts.

mod lock;

use lock::Lock;
use serde_json::{json, Value};
use std::io::{self, BufRead, Write};

const ACTIONS: [&str; 3] = ["Ask", "Grant", "GiveBack"];

/// Returns a new instance of the code under test.
fn start(_constants: &Value, _initial: &Value) -> Lock {
    Lock::default()
}

/// Performs one action of the spec. Returns false if it is not enabled.
fn perform(lock: &mut Lock, action: &str, args: &Value) -> bool {
    let client = || args["c"].as_str().expect("c is a string");
    match action {
        "Ask" => lock.ask(client()),
        "Grant" => lock.grant(),
        "GiveBack" => lock.give_back(client()),
        _ => panic!("unknown action {action}"),
    }
}

/// Returns the values of the spec's variables.
fn observe(lock: &Lock) -> Value {
    json!({ "holder": lock.holder.as_deref().unwrap_or("nobody"), "line": lock.line })
}

/// Speaks Bisim's protocol, which is the same for every spec.
fn main() -> io::Result<()> {
    let mut subject = None;
    for line in io::stdin().lock().lines() {
        let request: Value = serde_json::from_str(&line?)?;
        let mut replies = Vec::new();
        if request.get("bisim").is_some() {
            replies.push(json!({ "version": 1, "actions": ACTIONS }));
        }
        if let Some(initial) = request.get("start") {
            let started = subject.insert(start(&request["constants"], initial));
            replies.push(json!({ "state": observe(started) }));
        }
        for step in request["steps"].as_array().into_iter().flatten() {
            let subject = subject.as_mut().expect("a start comes before steps");
            let action = step["action"].as_str().expect("an action has a name");
            let refused = !perform(subject, action, &step["args"]);
            let state = (!refused || step["brief"] != true).then(|| observe(subject));
            replies.push(json!({ "refused": refused, "state": state }));
        }
        let text: String = replies.iter().map(|r| format!("@bisim {r}\n")).collect();
        io::stdout().write_all(text.as_bytes())?;
        io::stdout().flush()?;
    }
    Ok(())
}
`;

export const rust: AdapterExample = {
  command: 'cargo run --quiet --manifest-path adapter/Cargo.toml',
  files: {
    'adapter/Cargo.toml': manifest,
    'adapter/src/main.rs': mainSource,
    'adapter/src/lock.rs': lockSource,
    'adapter/.gitignore': 'target/\n',
  },
};
