/*
 * A small Raft, which sends its whole log in every message. It is also valid C++, as main.cpp.
 *
 * Run it with: bisim fuzz --exec "make -s -C adapter run"
 */
#include <assert.h>

#include "bisim_cluster.h"

enum { LOG_MAX = 1024, NOBODY = 0 };

typedef enum { FOLLOWER, CANDIDATE, LEADER } Role;
typedef enum { REQUEST, GRANT, APPEND, STORED } Type;

typedef struct {
  int term, value;
} Entry;

typedef struct {
  int length;
  Entry entries[LOG_MAX];
} Log;

/* A message carries the sender's state. */
typedef struct {
  Type type;
  int term, commit;
  Log log;
} Message;

/* The state that survives a restart. A vote is the candidate's position plus one. */
typedef struct {
  int term, vote;
  Log log;
} Saved;

/* The code under test. Replace it with your own nodes, or with a library. */
typedef struct {
  bisim_context *context;
  Saved *saved;
  Role role;
  int commit;
  bool voters[BISIM_NODES_MAX];
  int stored[BISIM_NODES_MAX];
  /* The client that waits for each entry, if there is one. */
  bool is_awaited[LOG_MAX];
  bisim_call calls[LOG_MAX];
} Replica;

static void *start(bisim_context *context) {
  Replica *r = (Replica *)calloc(1, sizeof(Replica));
  r->context = context;
  r->saved = (Saved *)context->disk;
  return r;
}

static void send_to(Replica *r, int peer, Type type) {
  Message m = {type, r->saved->term, r->commit, r->saved->log};
  bisim_send(r->context, peer, &m, sizeof m);
}

static void broadcast(Replica *r, Type type) {
  for (int peer = 0; peer < r->context->node_count; peer++)
    if (peer != r->context->index) send_to(r, peer, type);
}

static void enter_term(Replica *r, int term) {
  r->role = FOLLOWER;
  r->saved->term = term;
  r->saved->vote = NOBODY;
  memset(r->voters, 0, sizeof r->voters);
  memset(r->stored, 0, sizeof r->stored);
  memset(r->is_awaited, 0, sizeof r->is_awaited);
}

static void append(Replica *r, int value) {
  Log *log = &r->saved->log;
  Entry entry = {r->saved->term, value};
  assert(log->length < LOG_MAX);
  log->entries[log->length++] = entry;
  broadcast(r, APPEND);
}

/* Whether this node and so many of its peers are a majority. */
static bool is_majority_with(const Replica *r, int peers) { return 2 * (peers + 1) > r->context->node_count; }

static int last_term(const Log *log) { return log->length > 0 ? log->entries[log->length - 1].term : 0; }

/* Whether log a is at least as recent as log b. */
static bool is_up_to_date(const Log *a, const Log *b) {
  return last_term(a) != last_term(b) ? last_term(a) > last_term(b) : a->length >= b->length;
}

static bool campaign(void *node) {
  Replica *r = (Replica *)node;
  if (r->role == LEADER) return false;
  enter_term(r, r->saved->term + 1);
  r->role = CANDIDATE;
  r->saved->vote = r->context->index + 1;
  broadcast(r, REQUEST);
  return true;
}

static bool heartbeat(void *node) {
  Replica *r = (Replica *)node;
  if (r->role == LEADER) broadcast(r, APPEND);
  return r->role == LEADER;
}

static bool submit(void *node, int value, bisim_call call) {
  Replica *r = (Replica *)node;
  /* Half of the log stays free for the entries of new leaders. */
  if (r->role != LEADER || r->saved->log.length >= LOG_MAX / 2) return false;
  r->is_awaited[r->saved->log.length] = true;
  r->calls[r->saved->log.length] = call;
  append(r, value);
  return true;
}

static void receive(void *node, int from, const void *message, size_t size) {
  Replica *r = (Replica *)node;
  Saved *saved = r->saved;
  const Message *m = (const Message *)message;
  int count = 0;
  assert(size == sizeof *m);
  if (m->term > saved->term) enter_term(r, m->term);
  if (m->term < saved->term) return;
  if (m->type == REQUEST) {
    bool may_vote = saved->vote == NOBODY || saved->vote == from + 1;
    // To see a failure, delete the next line: a node that lacks a committed write can then lead.
    may_vote = may_vote && is_up_to_date(&m->log, &saved->log);
    if (!may_vote) return;
    saved->vote = from + 1;
    send_to(r, from, GRANT);
  } else if (m->type == GRANT && r->role == CANDIDATE) {
    r->voters[from] = true;
    for (int peer = 0; peer < r->context->node_count; peer++) count += r->voters[peer];
    if (!is_majority_with(r, count)) return;
    r->role = LEADER;
    /* Entries of earlier terms are committed only together with one of this term. */
    append(r, 0);
  } else if (m->type == APPEND) {
    r->role = FOLLOWER;
    if (is_up_to_date(&m->log, &saved->log)) saved->log = m->log;
    if (m->commit > r->commit) r->commit = m->commit;
    send_to(r, from, STORED);
  } else if (m->type == STORED && r->role == LEADER) {
    r->stored[from] = m->log.length;
    for (int peer = 0; peer < r->context->node_count; peer++) count += r->stored[peer] >= m->log.length;
    for (; is_majority_with(r, count) && r->commit < m->log.length; r->commit++)
      if (r->is_awaited[r->commit]) bisim_ok(r->context, r->calls[r->commit]);
  }
}

/* Adds the fields that the rules read. See docs/bisim/reference/fuzz.md. */
static void view(void *node, bisim_json *json) {
  const Replica *r = (const Replica *)node;
  const Log *log = &r->saved->log;
  const char *roles[] = {"follower", "candidate", "leader"};
  bisim_int(json, "term", r->saved->term);
  bisim_string(json, "vote", r->saved->vote == NOBODY ? nullptr : r->context->names[r->saved->vote - 1]);
  bisim_string(json, "role", roles[r->role]);
  bisim_int(json, "commit", r->commit);
  bisim_list(json, "log");
  for (int i = 0; i < log->length; i++) {
    bisim_object(json, nullptr);
    bisim_int(json, "term", log->entries[i].term);
    bisim_int(json, "value", log->entries[i].value);
    bisim_end(json);
  }
  bisim_end(json);
  bisim_list(json, "applied");
  for (int i = 0; i < r->commit; i++)
    if (log->entries[i].value != 0) bisim_int(json, nullptr, log->entries[i].value);
  bisim_end(json);
}

static void describe(const void *message, size_t size, char *text, size_t capacity) {
  const Message *m = (const Message *)message;
  const char *types[] = {"request", "grant", "append", "stored"};
  assert(size == sizeof *m);
  snprintf(text, capacity, "%s, term %d, %d entries, commit %d", types[m->type], m->term, m->log.length, m->commit);
}

int main() {
  bisim_cluster cluster = bisim_new("small-raft");
  cluster.rules = "raft";
  cluster.restarts = true;
  cluster.disk_size = sizeof(Saved);
  cluster.start = start;
  cluster.stop = free;
  cluster.receive = receive;
  cluster.view = view;
  cluster.write = submit;
  cluster.describe = describe;
  bisim_timer(&cluster, "heartbeat", heartbeat);
  bisim_timeout(&cluster, "election", campaign);
  bisim_serve(&cluster);
  return 0;
}
