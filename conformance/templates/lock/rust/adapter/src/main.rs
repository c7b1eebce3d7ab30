//! Connects the lock to specs/Lock.tla. The command that runs it is in bisim.config.ts.

mod lock;

use lock::Lock;
use serde_json::{Value, json};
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
