/*
 * Puts the nodes of a cluster under "bisim fuzz --exec". It needs only C23 or C++23.
 *
 * All nodes live in this process. Bisim decides which message arrives and which timer fires next.
 * A handler returns false, and changes nothing, if its event does not apply to the node.
 * A run must repeat exactly, so use no threads, no real clock and no uninitialized memory.
 */
#ifndef BISIM_CLUSTER_H
#define BISIM_CLUSTER_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#ifdef __cplusplus
#include <exception>
#endif

enum { BISIM_NODES_MAX = 9, BISIM_HANDLERS_MAX = 64, BISIM_DEPTH_MAX = 32, BISIM_LINE_MAX = 1024 };

/* JSON under construction. */
typedef struct {
  char *text;
  size_t length, capacity;
  /* The closing brackets of the open lists and objects. */
  char open[BISIM_DEPTH_MAX];
  int depth;
  bool needs_comma;
  const char *mistake;
} bisim_json;

/* What a node gets from Bisim. It stays at the same address while the node runs. */
typedef struct {
  /* The node's position in the cluster's list of nodes. */
  int index, node_count;
  const char *const *names;
  /* The cluster's disk_size bytes, which survive a restart. They are zero when a run begins. */
  void *disk;
  /* The run's seed, which has also been passed to srand. */
  long long seed;
  /* The virtual time, which advances only if the cluster has a tick_ms. */
  long long now_ms;
  struct bisim_run *run;
} bisim_context;

/* A client's call, to be answered at once or during a later event. Until then, its outcome is unknown. */
typedef long long bisim_call;

typedef struct {
  const char *kind, *name;
  bool (*fire)(void *node);
  bool (*propose)(void *node, int target, int other);
} bisim_handler;

/* See docs/bisim/reference/fuzz.md for the fields. Begin with bisim_new, and set start, receive and view. */
typedef struct {
  const char *name;
  /* Both lists end at the first nullptr. */
  const char *nodes[BISIM_NODES_MAX + 1], *converge[BISIM_HANDLERS_MAX + 1];
  /* "fifo", "unordered", or a JSON object with order, loss, duplication and partitions. */
  const char *network;
  const char *rules;
  bool restarts, needs_elections;
  /* A negative value of tolerates selects the default. */
  int tick_ms, tolerates;
  size_t disk_size;

  void *(*start)(bisim_context *context);
  void (*receive)(void *node, int from, const void *message, size_t size);
  /* Adds the fields of the node's state to an object that is already open. */
  void (*view)(void *node, bisim_json *view);
  bool (*write)(void *node, int value, bisim_call call);
  bool (*read)(void *node, bisim_call call);
  void (*reconnect)(void *node, int peer);
  void (*on_time)(void *node);
  /* Frees a node at a crash or at the end of a run. It must not save anything. */
  void (*stop)(void *node);
  /* Frees what a disk points to, at the end of a run. */
  void (*free_disk)(void *disk);
  /* Formats a message for a failure report, as snprintf would. */
  void (*describe)(const void *message, size_t size, char *text, size_t capacity);

  bisim_handler handlers[BISIM_HANDLERS_MAX];
  int handler_count;
} bisim_cluster;

typedef struct {
  void *bytes;
  size_t size;
} bisim_message;

struct bisim_run {
  const bisim_cluster *cluster;
  bisim_context contexts[BISIM_NODES_MAX];
  void *nodes[BISIM_NODES_MAX];
  bool is_running[BISIM_NODES_MAX], is_detailed;
  bisim_message *messages;
  size_t message_count, message_capacity;
  bisim_json sent, answers, view, reply;
};

static inline void bisim_require(bool condition, const char *problem) {
  if (condition) return;
  fprintf(stderr, "bisim_cluster.h: %s\n", problem);
  exit(2);
}

static inline void *bisim_resize(void *memory, size_t size) {
  memory = realloc(memory, size ? size : 1);
  bisim_require(memory != nullptr, "out of memory");
  return memory;
}

static inline void bisim_append(bisim_json *json, const char *text, size_t length) {
  if (json->length + length >= json->capacity) {
    json->capacity = 2 * (json->length + length) + 64;
    json->text = (char *)bisim_resize(json->text, json->capacity);
  }
  memcpy(json->text + json->length, text, length);
  json->text[json->length += length] = '\0';
}

static inline void bisim_quote(bisim_json *json, const char *text) {
  char escape[8];
  bisim_append(json, "\"", 1);
  for (; *text; text++) {
    if ((unsigned char)*text >= ' ' && *text != '"' && *text != '\\') bisim_append(json, text, 1);
    else bisim_append(json, escape, (size_t)snprintf(escape, sizeof escape, "\\u%04x", (unsigned char)*text));
  }
  bisim_append(json, "\"", 1);
}

/* Adds a value that is already JSON. Here and below, the key is nullptr for an item of a list. */
static inline void bisim_raw(bisim_json *json, const char *key, const char *text) {
  bool is_field = json->depth > 0 && json->open[json->depth - 1] == '}';
  if (is_field != (key != nullptr)) json->mistake = is_field ? "a field has no key" : "an item of a list has a key";
  if (json->needs_comma) bisim_append(json, ",", 1);
  if (key) {
    bisim_quote(json, key);
    bisim_append(json, ":", 1);
  }
  bisim_append(json, text, strlen(text));
  json->needs_comma = true;
}

static inline void bisim_int(bisim_json *json, const char *key, long long value) {
  char digits[24];
  snprintf(digits, sizeof digits, "%lld", value);
  bisim_raw(json, key, digits);
}

static inline void bisim_bool(bisim_json *json, const char *key, bool value) {
  bisim_raw(json, key, value ? "true" : "false");
}

/* nullptr becomes null. */
static inline void bisim_string(bisim_json *json, const char *key, const char *value) {
  bisim_raw(json, key, value ? "" : "null");
  if (value) bisim_quote(json, value);
}

static inline void bisim_open(bisim_json *json, const char *key, const char *opening, char closing) {
  bisim_raw(json, key, opening);
  json->needs_comma = false;
  if (json->depth < BISIM_DEPTH_MAX) json->open[json->depth++] = closing;
  else json->mistake = "its lists and objects are nested too deeply";
}

/* A list or an object takes all values until its bisim_end. */
static inline void bisim_list(bisim_json *json, const char *key) { bisim_open(json, key, "[", ']'); }
static inline void bisim_object(bisim_json *json, const char *key) { bisim_open(json, key, "{", '}'); }

static inline void bisim_end(bisim_json *json) {
  if (json->depth > 0) bisim_append(json, &json->open[--json->depth], 1);
  if (json->depth == 0) json->mistake = "a bisim_end has no list or object to end";
  json->needs_comma = true;
}

/* Empties the text, and opens its outermost list or object. */
static inline void bisim_begin(bisim_json *json, void (*open)(bisim_json *, const char *)) {
  json->length = 0;
  json->depth = 0;
  json->needs_comma = false;
  json->mistake = nullptr;
  open(json, nullptr);
}

static inline const char *bisim_finish(bisim_json *json) {
  if (json->depth > 1 && !json->mistake) json->mistake = "a list or an object lacks its bisim_end";
  bisim_append(json, json->open, 1);
  return json->text;
}

/* Copies the bytes, so a message must not point to memory that changes or is freed. */
static inline void bisim_send(bisim_context *context, int to, const void *message, size_t size) {
  struct bisim_run *run = context->run;
  bisim_require(to >= 0 && to < context->node_count, "bisim_send got a position that no node has");
  if (run->message_count == run->message_capacity) {
    run->message_capacity = 2 * run->message_capacity + 64;
    run->messages = (bisim_message *)bisim_resize(run->messages, run->message_capacity * sizeof(bisim_message));
  }
  bisim_message copy = {bisim_resize(nullptr, size), size};
  if (size > 0) memcpy(copy.bytes, message, size);
  bisim_object(&run->sent, nullptr);
  bisim_string(&run->sent, "to", context->names[to]);
  bisim_int(&run->sent, "id", (long long)run->message_count);
  if (run->is_detailed) {
    char text[BISIM_LINE_MAX];
    snprintf(text, sizeof text, "%lu bytes", (unsigned long)size);
    if (run->cluster->describe) run->cluster->describe(copy.bytes, size, text, sizeof text);
    bisim_string(&run->sent, "text", text);
  }
  bisim_end(&run->sent);
  run->messages[run->message_count++] = copy;
}

static inline bisim_json *bisim_answer(bisim_context *context, bisim_call call, bool is_ok) {
  bisim_json *answers = &context->run->answers;
  bisim_object(answers, nullptr);
  bisim_int(answers, "id", call);
  bisim_bool(answers, "ok", is_ok);
  return answers;
}

/* Acknowledges a write, or answers a read that found no value. */
static inline void bisim_ok(bisim_context *context, bisim_call call) { bisim_end(bisim_answer(context, call, true)); }

/* Promises that the call has had no effect, and never will. */
static inline void bisim_fail(bisim_context *context, bisim_call call) { bisim_end(bisim_answer(context, call, false)); }

/* Answers a read with the latest value. */
static inline void bisim_ok_value(bisim_context *context, bisim_call call, int value) {
  bisim_json *answer = bisim_answer(context, call, true);
  bisim_int(answer, "result", value);
  bisim_end(answer);
}

/* Answers a read with all applied values, in order. */
static inline void bisim_ok_values(bisim_context *context, bisim_call call, const int *values, size_t count) {
  bisim_json *answer = bisim_answer(context, call, true);
  bisim_list(answer, "result");
  for (size_t i = 0; i < count; i++) bisim_int(answer, nullptr, values[i]);
  bisim_end(answer);
  bisim_end(answer);
}

/* Returns a cluster of the nodes a, b and c. */
static inline bisim_cluster bisim_new(const char *name) {
  bisim_cluster cluster;
  memset(&cluster, 0, sizeof cluster);
  cluster.name = name;
  cluster.nodes[0] = "a";
  cluster.nodes[1] = "b";
  cluster.nodes[2] = "c";
  cluster.network = "unordered";
  cluster.tolerates = -1;
  return cluster;
}

static inline bisim_handler *bisim_add(bisim_cluster *cluster, const char *kind, const char *name) {
  bisim_require(cluster->handler_count < BISIM_HANDLERS_MAX, "the cluster has too many handlers");
  bisim_handler handler = {kind, name, nullptr, nullptr};
  cluster->handlers[cluster->handler_count] = handler;
  return &cluster->handlers[cluster->handler_count++];
}

static inline void bisim_timer(bisim_cluster *cluster, const char *name, bool (*fire)(void *node)) {
  bisim_add(cluster, "timers", name)->fire = fire;
}

static inline void bisim_timeout(bisim_cluster *cluster, const char *name, bool (*fire)(void *node)) {
  bisim_add(cluster, "timeouts", name)->fire = fire;
}

static inline void bisim_fault(bisim_cluster *cluster, const char *name, bool (*fire)(void *node)) {
  bisim_add(cluster, "faults", name)->fire = fire;
}

/* A change of membership gets the positions of a target and of another node. */
static inline void bisim_change(bisim_cluster *cluster, const char *name, bool (*propose)(void *node, int target, int other)) {
  bisim_add(cluster, "changes", name)->propose = propose;
}

/* Requests are flat objects of names, numbers and booleans, without spaces or escapes. */
static inline const char *bisim_field(const char *request, const char *key) {
  char pattern[16];
  snprintf(pattern, sizeof pattern, "\"%s\":", key);
  const char *found = strstr(request, pattern);
  bisim_require(found != nullptr, "a request lacks a field; run this program with bisim fuzz --exec");
  return found + strlen(pattern);
}

static inline bool bisim_is(const char *request, const char *key, const char *value) {
  const char *text = bisim_field(request, key);
  return text[0] == '"' && strncmp(text + 1, value, strlen(value)) == 0 && text[1 + strlen(value)] == '"';
}

static inline long long bisim_number(const char *request, const char *key) {
  return strtoll(bisim_field(request, key), nullptr, 10);
}

static inline int bisim_node_in(const bisim_cluster *cluster, const char *request, const char *key) {
  int index = 0;
  while (cluster->nodes[index] && !bisim_is(request, key, cluster->nodes[index])) index++;
  bisim_require(cluster->nodes[index] != nullptr, "a request names an unknown node");
  return index;
}

static inline const bisim_handler *bisim_handler_of(const bisim_cluster *cluster, const char *request, const char *kind) {
  for (int i = 0; i < cluster->handler_count; i++) {
    const bisim_handler *handler = &cluster->handlers[i];
    if (strncmp(handler->kind, kind, strlen(kind)) == 0 && bisim_is(request, "name", handler->name)) return handler;
  }
  bisim_require(false, "a request names an unknown handler");
  return nullptr;
}

static inline void bisim_names(bisim_json *json, const char *key, const char *const *names) {
  bisim_list(json, key);
  while (*names) bisim_string(json, nullptr, *names++);
  bisim_end(json);
}

static inline void bisim_greet(const bisim_cluster *cluster, bisim_json *reply) {
  const char *kinds[] = {"timers", "timeouts", "faults", "changes"};
  bisim_int(reply, "version", 1);
  bisim_string(reply, "name", cluster->name);
  bisim_names(reply, "nodes", cluster->nodes);
  (cluster->network[0] == '{' ? bisim_raw : bisim_string)(reply, "network", cluster->network);
  bisim_string(reply, "rules", cluster->rules);
  for (int k = 0; k < 4; k++) {
    bisim_list(reply, kinds[k]);
    for (int i = 0; i < cluster->handler_count; i++)
      if (strcmp(cluster->handlers[i].kind, kinds[k]) == 0) bisim_string(reply, nullptr, cluster->handlers[i].name);
    bisim_end(reply);
  }
  bisim_bool(reply, "write", cluster->write != nullptr);
  bisim_bool(reply, "read", cluster->read != nullptr);
  bisim_bool(reply, "reconnect", cluster->reconnect != nullptr);
  bisim_bool(reply, "restarts", cluster->restarts);
  bisim_bool(reply, "needsElections", cluster->needs_elections);
  if (cluster->tolerates >= 0) bisim_int(reply, "tolerates", cluster->tolerates);
  if (cluster->tick_ms > 0) bisim_int(reply, "tickMs", cluster->tick_ms);
  if (cluster->converge[0]) bisim_names(reply, "converge", cluster->converge);
}

/* What a node sends or answers while it stops is lost with it. */
static inline void bisim_shut_down(struct bisim_run *run, int index) {
  bool was_running = run->is_running[index];
  run->is_running[index] = false;
  if (was_running && run->cluster->stop) run->cluster->stop(run->nodes[index]);
  bisim_begin(&run->sent, bisim_list);
  bisim_begin(&run->answers, bisim_list);
}

static inline void bisim_end_run(struct bisim_run *run) {
  for (int i = 0; i < BISIM_NODES_MAX; i++) {
    bisim_shut_down(run, i);
    if (run->contexts[i].disk && run->cluster->free_disk) run->cluster->free_disk(run->contexts[i].disk);
    free(run->contexts[i].disk);
    run->contexts[i].disk = nullptr;
  }
  while (run->message_count > 0) free(run->messages[--run->message_count].bytes);
}

static inline void bisim_reset(struct bisim_run *run, const char *request) {
  const bisim_cluster *cluster = run->cluster;
  long long seed = bisim_number(request, "seed");
  int count = 0;
  bisim_end_run(run);
  while (cluster->nodes[count]) count++;
  for (int i = 0; i < count; i++) {
    void *disk = memset(bisim_resize(nullptr, cluster->disk_size), 0, cluster->disk_size);
    bisim_context context = {i, count, cluster->nodes, disk, seed, 0, run};
    run->contexts[i] = context;
  }
  run->is_detailed = bisim_field(request, "detail")[0] == 't';
  srand((unsigned)seed);
}

/* Returns whether the event applies to the node. */
static inline bool bisim_perform(struct bisim_run *run, int index, const char *request) {
  const bisim_cluster *cluster = run->cluster;
  void *node = run->nodes[index];
  if (bisim_is(request, "op", "deliver")) {
    size_t id = (size_t)bisim_number(request, "id");
    bisim_require(id < run->message_count, "a request names an unknown message");
    cluster->receive(node, bisim_node_in(cluster, request, "from"), run->messages[id].bytes, run->messages[id].size);
  } else if (bisim_is(request, "op", "timer")) {
    /* The prefix matches timers and timeouts. */
    return bisim_handler_of(cluster, request, "time")->fire(node);
  } else if (bisim_is(request, "op", "fault")) {
    return bisim_handler_of(cluster, request, "faults")->fire(node);
  } else if (bisim_is(request, "op", "change")) {
    int target = bisim_node_in(cluster, request, "target"), other = bisim_node_in(cluster, request, "other");
    return bisim_handler_of(cluster, request, "changes")->propose(node, target, other);
  } else if (bisim_is(request, "op", "write")) {
    return cluster->write(node, (int)bisim_number(request, "value"), bisim_number(request, "id"));
  } else if (bisim_is(request, "op", "read")) {
    return cluster->read(node, bisim_number(request, "id"));
  } else if (bisim_is(request, "op", "reconnect")) {
    cluster->reconnect(node, bisim_node_in(cluster, request, "peer"));
  } else if (bisim_is(request, "op", "time")) {
    run->contexts[index].now_ms = bisim_number(request, "nowMs");
    if (cluster->on_time) cluster->on_time(node);
  } else {
    bisim_require(bisim_is(request, "op", "start"), "a request has an unknown op");
    bisim_shut_down(run, index);
    run->nodes[index] = cluster->start(&run->contexts[index]);
    run->is_running[index] = true;
  }
  return true;
}

static inline void bisim_handle_event(struct bisim_run *run, const char *request) {
  int index = bisim_node_in(run->cluster, request, "node");
  bisim_begin(&run->sent, bisim_list);
  bisim_begin(&run->answers, bisim_list);
  if (!bisim_perform(run, index, request) && !run->sent.needs_comma && !run->answers.needs_comma) {
    bisim_bool(&run->reply, "skipped", true);
    return;
  }
  bisim_begin(&run->view, bisim_object);
  run->cluster->view(run->nodes[index], &run->view);
  bisim_finish(&run->view);
  if (run->view.mistake) {
    bisim_string(&run->reply, "adapterError", run->view.mistake);
    return;
  }
  bisim_raw(&run->reply, "view", run->view.text);
  bisim_raw(&run->reply, "sent", bisim_finish(&run->sent));
  bisim_raw(&run->reply, "answers", bisim_finish(&run->answers));
}

static inline void bisim_handle(struct bisim_run *run, const char *request) {
  if (bisim_is(request, "op", "hello")) bisim_greet(run->cluster, &run->reply);
  else if (bisim_is(request, "op", "reset")) bisim_reset(run, request);
  else bisim_handle_event(run, request);
}

/* Answers Bisim until it closes the input. A signal or a C++ exception is reported as a crash. */
static inline void bisim_serve(const bisim_cluster *cluster) {
  struct bisim_run run;
  char request[BISIM_LINE_MAX];
  bisim_require(cluster->start && cluster->receive && cluster->view, "the cluster needs start, receive and view");
  memset(&run, 0, sizeof run);
  run.cluster = cluster;
  while (fgets(request, sizeof request, stdin)) {
    bisim_begin(&run.reply, bisim_object);
#ifdef __cpp_exceptions
    try {
      bisim_handle(&run, request);
    } catch (const std::exception &error) {
      bisim_string(&run.reply, "error", error.what());
    }
#else
    bisim_handle(&run, request);
#endif
    printf("@bisim %s\n", bisim_finish(&run.reply));
    fflush(stdout);
  }
  bisim_end_run(&run);
  free(run.messages);
  free(run.sent.text);
  free(run.answers.text);
  free(run.view.text);
  free(run.reply.text);
}

#endif
