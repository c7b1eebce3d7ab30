import io.microraft.*;
import io.microraft.exception.*;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.model.message.RaftMessage;
import io.microraft.statemachine.StateMachine;
import io.microraft.transport.Transport;
import java.time.*;
import java.util.*;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** MicroRaft under `bisim fuzz`. Each node has its own clock, which only its timers advance. */
public class Adapter extends Clock implements RaftNodeExecutor, Transport, StateMachine {
  record Endpoint(String getId) implements RaftEndpoint {}
  record Timer(long dueMs, Runnable task) {}

  static final String READ = "read";
  static final int HEARTBEAT_TIMEOUT_SECS = 3;
  static final RaftConfig CONFIG = RaftConfig.newBuilder()
      .setLeaderHeartbeatPeriodSecs(1).setLeaderHeartbeatTimeoutSecs(HEARTBEAT_TIMEOUT_SECS)
      .setAppendEntriesRequestBatchSize(2).setCommitCountToTakeSnapshot(5)
      .setMaxPendingLogEntryCount(20).setRaftNodeReportPublishPeriodSecs(1_000_000).build();

  public static void main(String[] arguments) throws Exception {
    System.setProperty("slf4j.provider", ErrorLog.class.getName());
    var cluster = new Cluster<Adapter, RaftMessage>("microraft", Adapter::new,
        (node, from, message) -> node.step(() -> node.raft.handle(message)), Adapter::view);
    cluster.rules = "raft";
    cluster.restarts = true;
    // With one node down, the others may never elect a leader, as StuckElection.java shows.
    if (List.of(arguments).contains("--all-up")) cluster.tolerates = 0;
    cluster.timers.put("next", node -> node.advanceTo(node.timers.get(0).dueMs()));
    cluster.timeouts.put("pause", node -> node.advanceTo(node.nowMs + HEARTBEAT_TIMEOUT_SECS * 1000));
    cluster.faults.put("snapshot", node -> node.step(node.raft::takeSnapshot));
    cluster.write = Adapter::write;
    cluster.read = Adapter::read;
    cluster.serve();
  }

  final Cluster.Context<RaftMessage> context;
  final RaftNodeImpl raft;
  final Deque<Runnable> tasks = new ArrayDeque<>();
  final List<Timer> timers = new ArrayList<>();
  final List<Object> applied = new ArrayList<>();
  long nowMs = 1_000_000;

  Adapter(Cluster.Context<RaftMessage> context) {
    this.context = context;
    var store = (Store) context.disk().computeIfAbsent("store", key -> new Store());
    var builder = RaftNode.newBuilder().setGroupId("group").setConfig(CONFIG).setStore(store).setClock(this)
        .setExecutor(this).setTransport(this).setStateMachine(this).setRandom(context.random());
    if (store.endpoint != null) builder.setRestoredState(store.restore());
    else builder.setLocalEndpoint(new Endpoint(context.name()))
        .setInitialGroupMembers(context.nodes().stream().<RaftEndpoint>map(Endpoint::new).toList());
    raft = (RaftNodeImpl) builder.build();
    step(raft::start);
  }

  boolean step(Runnable call) {
    ErrorLog.first = null;
    for (call.run(); !tasks.isEmpty(); ) tasks.remove().run();
    if (ErrorLog.first != null) throw ErrorLog.first;
    return true;
  }

  boolean advanceTo(long timeMs) {
    nowMs = timeMs;
    while (!timers.isEmpty() && timers.get(0).dueMs() <= nowMs) step(timers.remove(0).task());
    return true;
  }

  boolean write(int value, Cluster.Reply reply) {
    return raft.state().role() == RaftRole.LEADER && step(() -> raft.replicate(value).whenComplete((result, error) -> {
      if (error == null) reply.ok(null);
      else if (error instanceof NotLeaderException || error instanceof CannotReplicateException) reply.fail();
    }));
  }

  boolean read(Cluster.Reply reply) {
    return raft.state().role() == RaftRole.LEADER && step(() -> raft
        .query(READ, QueryPolicy.LINEARIZABLE, Optional.empty(), Optional.empty())
        .thenAccept(result -> reply.ok(result.getResult())));
  }

  Map<String, ?> view() {
    var state = raft.state();
    var log = new ArrayList<Object>();
    for (long index = state.log().snapshotIndex() + 1; index <= state.log().lastLogOrSnapshotIndex(); index++) {
      var entry = state.log().getLogEntry(index);
      log.add(Cluster.object("term", entry.getTerm(), "value", entry.getOperation() instanceof Integer value ? value : 0));
    }
    return Cluster.object("term", state.term(), "role", state.role(), "commit", state.commitIndex(),
        "vote", state.votedEndpoint() == null ? null : state.votedEndpoint().getId(),
        "base", state.log().snapshotIndex(), "log", log, "applied", applied);
  }

  public void execute(Runnable task) { tasks.add(task); }
  public void submit(Runnable task) { tasks.add(task); }
  public void schedule(Runnable task, long delay, TimeUnit unit) {
    timers.add(new Timer(nowMs + unit.toMillis(delay), task));
    timers.sort(Comparator.comparingLong(Timer::dueMs));
  }

  public void send(RaftEndpoint to, RaftMessage message) {
    // A follower that completes a snapshot answers its leader even if it knows none. That only loses the answer.
    if (to != null) context.send((String) to.getId(), message);
  }
  public boolean isReachable(RaftEndpoint endpoint) { return true; }

  public Object runOperation(long index, Object operation) {
    if (operation instanceof Integer) applied.add(operation);
    return List.copyOf(applied);
  }
  public void takeSnapshot(long index, Consumer<Object> chunks) { chunks.accept(List.copyOf(applied)); }
  public void installSnapshot(long index, List<Object> chunks) {
    applied.clear();
    applied.addAll((List<?>) chunks.get(0));
  }
  public Object getNewTermOperation() { return "new term"; }

  public Instant instant() { return Instant.ofEpochMilli(nowMs); }
  public ZoneId getZone() { return ZoneOffset.UTC; }
  public Clock withZone(ZoneId zone) { throw new UnsupportedOperationException(); }
}
