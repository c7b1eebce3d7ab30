import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.util.*;
import java.util.function.*;
import java.util.regex.Pattern;

/**
 * Puts nodes of type N, which exchange messages of type M, under "bisim fuzz --exec". It is the same
 * for every cluster. See docs/bisim/reference/fuzz.md for the fields.
 *
 * <p>All nodes live in this process. Bisim decides which message arrives and which timer fires next.
 * A handler returns false, and changes nothing, if its event does not apply to the node. A run must
 * repeat exactly, so use no threads, no real clock and no iteration over Set.of or Map.of.
 */
public final class Cluster<N, M> {
  /**
   * What a node gets from Bisim. The disk survives a restart, and the clock is virtual, in
   * milliseconds. Messages are passed by reference, so neither side may change them.
   */
  public record Context<M>(
      String name, List<String> nodes, Map<String, Object> disk, Random random, LongSupplier clock,
      BiConsumer<String, M> network) {
    public void send(String to, M message) {
      network.accept(to, message);
    }
  }

  /** Answers a client, at once or during a later event. Until then, the outcome is unknown. */
  public record Reply(long id, Consumer<Object> answers) {
    /** A write passes null. A read passes the latest value, if any, or the list of all in order. */
    public void ok(Object result) {
      Object copy = result instanceof Collection<?> values ? new ArrayList<>(values) : result;
      answers.accept(object("id", id, "ok", true, "result", copy));
    }

    /** Promises that the call has had no effect, and never will. */
    public void fail() {
      answers.accept(object("id", id, "ok", false));
    }
  }

  public interface Receiver<N, M> {
    void receive(N node, String from, M message);
  }

  /** Proposes a change of membership. A change that concerns one node ignores the other. */
  public interface Change<N> {
    boolean propose(N node, String target, String other);
  }

  public interface Writer<N> {
    boolean write(N node, int value, Reply reply);
  }

  public List<String> nodes = List.of("a", "b", "c");
  /** "fifo", "unordered", or a map with order, loss, duplication and partitions. */
  public Object network = "unordered";
  public String rules;
  public final Map<String, Predicate<N>> timers = new TreeMap<>();
  public final Map<String, Predicate<N>> timeouts = new TreeMap<>();
  public final Map<String, Predicate<N>> faults = new TreeMap<>();
  public final Map<String, Change<N>> changes = new TreeMap<>();
  public Writer<N> write;
  public BiPredicate<N, Reply> read;
  public boolean restarts;
  public BiConsumer<N, String> reconnect;
  public Integer tickMs;
  public Consumer<N> onTime = _ -> {};
  public List<String> converge;
  public Integer tolerates;
  public boolean needsElections;
  public Consumer<N> stop = _ -> {};

  /** Requests are flat objects of names, numbers and booleans. */
  private static final Pattern FIELD = Pattern.compile("\"(\\w+)\":\"?([^\",}]*)");

  private final String name;
  private final Function<Context<M>, N> start;
  private final Receiver<N, M> receiver;
  private final Function<N, Map<String, ?>> view;
  private final Map<String, N> running = new HashMap<>();
  private final Map<String, Map<String, Object>> disks = new HashMap<>();
  private final List<M> messages = new ArrayList<>();
  private final List<Object> sent = new ArrayList<>();
  private final List<Object> answers = new ArrayList<>();
  private final Random random = new Random();
  private boolean isDetailed;
  private long nowMs;

  public Cluster(
      String name, Function<Context<M>, N> start, Receiver<N, M> receiver, Function<N, Map<String, ?>> view) {
    this.name = name;
    this.start = start;
    this.receiver = receiver;
    this.view = view;
  }

  /** Builds a JSON object from alternating keys and values. Unlike Map.of, it allows null. */
  public static Map<String, Object> object(Object... pairs) {
    var map = new LinkedHashMap<String, Object>();
    for (int i = 0; i < pairs.length; i += 2) map.put((String) pairs[i], pairs[i + 1]);
    return map;
  }

  /** Answers Bisim until it closes the input. An exception is reported as a crash of the node. */
  public void serve() throws IOException {
    var in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line; (line = in.readLine()) != null; ) {
      var request = new HashMap<String, String>();
      for (var field = FIELD.matcher(line); field.find(); ) request.put(field.group(1), field.group(2));
      sent.clear();
      answers.clear();
      Object reply;
      try {
        reply = handle(request);
      } catch (Exception | AssertionError | StackOverflowError error) {
        var trace = new StringWriter();
        error.printStackTrace(new PrintWriter(trace));
        reply = object("error", trace.toString());
      }
      System.out.write(json(new StringBuilder("@bisim "), reply).append('\n').toString().getBytes(UTF_8));
      System.out.flush();
    }
    nodes.forEach(this::shutDown);
  }

  private Object handle(Map<String, String> request) {
    String at = request.get("node");
    ToLongFunction<String> number = key -> Long.parseLong(request.get(key));
    Supplier<Reply> reply = () -> new Reply(number.applyAsLong("id"), answers::add);
    N node = running.get(at);
    boolean applies = true;
    switch (request.get("op")) {
      case "hello" -> {
        return object(
            "version", 1, "name", name, "nodes", nodes, "network", network, "rules", rules,
            "timers", timers.keySet(), "timeouts", timeouts.keySet(), "faults", faults.keySet(),
            "write", write != null, "read", read != null, "restarts", restarts,
            "reconnect", reconnect != null, "tickMs", tickMs, "converge", converge,
            "changes", changes.keySet(), "tolerates", tolerates, "needsElections", needsElections);
      }
      case "reset" -> {
        nodes.forEach(this::shutDown);
        disks.clear();
        messages.clear();
        nowMs = 0;
        random.setSeed(number.applyAsLong("seed"));
        isDetailed = Boolean.parseBoolean(request.get("detail"));
        return object();
      }
      case "start" -> {
        shutDown(at);
        var disk = disks.computeIfAbsent(at, _ -> new HashMap<>());
        node = start.apply(new Context<M>(at, nodes, disk, random, () -> nowMs, this::send));
        running.put(at, node);
      }
      case "deliver" -> receiver.receive(node, request.get("from"), messages.get((int) number.applyAsLong("id")));
      case "timer" -> applies = timers.getOrDefault(request.get("name"), timeouts.get(request.get("name"))).test(node);
      case "fault" -> applies = faults.get(request.get("name")).test(node);
      case "change" -> applies = changes.get(request.get("name")).propose(node, request.get("target"), request.get("other"));
      case "write" -> applies = write.write(node, (int) number.applyAsLong("value"), reply.get());
      case "read" -> applies = read.test(node, reply.get());
      case "reconnect" -> reconnect.accept(node, request.get("peer"));
      case "time" -> {
        nowMs = number.applyAsLong("nowMs");
        onTime.accept(node);
      }
      default -> throw new IllegalArgumentException("unknown request " + request);
    }
    if (!applies && sent.isEmpty() && answers.isEmpty()) return object("skipped", true);
    return object("view", view.apply(node), "sent", sent, "answers", answers);
  }

  private void send(String to, M message) {
    var entry = object("to", to, "id", messages.size());
    if (isDetailed) entry.put("text", message.toString());
    sent.add(entry);
    messages.add(message);
  }

  /** A node that crashes sends and answers nothing while it stops. */
  private void shutDown(String at) {
    N node = running.remove(at);
    if (node != null) stop.accept(node);
    sent.clear();
    answers.clear();
  }

  private static StringBuilder json(StringBuilder out, Object value) {
    if (value == null || value instanceof Number || value instanceof Boolean) return out.append(value);
    String comma = "";
    if (value instanceof Map<?, ?> map) {
      // Sorted, because the order of Map.of differs from one process to the next.
      var sorted = new TreeMap<String, Object>();
      map.forEach((key, each) -> sorted.put(key.toString(), each));
      out.append('{');
      for (var entry : sorted.entrySet()) {
        json(json(out.append(comma), entry.getKey()).append(':'), entry.getValue());
        comma = ",";
      }
      return out.append('}');
    }
    if (value instanceof Collection<?> items) {
      out.append('[');
      for (Object item : items) {
        json(out.append(comma), item);
        comma = ",";
      }
      return out.append(']');
    }
    out.append('"');
    for (char c : value.toString().toCharArray()) {
      if (c < ' ' || c == '"' || c == '\\') out.append(String.format("\\u%04x", (int) c));
      else out.append(c);
    }
    return out.append('"');
  }
}
