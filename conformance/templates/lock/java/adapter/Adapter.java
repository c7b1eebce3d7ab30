// Connects a lock to specs/Lock.tla: bisim replay specs/Lock.tla --exec "java adapter/Adapter.java".

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.*;
import java.util.*;
import java.util.function.BiPredicate;
import java.util.regex.*;

public class Adapter {
  /** One entry for each action of the spec. It returns false if the action is not enabled. */
  static final Map<String, BiPredicate<Lock, Map<?, ?>>> ACTIONS =
      Map.of(
          "Ask", (lock, args) -> lock.ask((String) args.get("c")),
          "Grant", (lock, _) -> lock.grant(),
          "GiveBack", (lock, args) -> lock.giveBack((String) args.get("c")));

  /** Returns a new instance of the code under test. */
  static Lock start(Map<?, ?> constants, Map<?, ?> initial) {
    return new Lock();
  }

  /** Returns the values of the spec's variables. */
  static Map<String, Object> observe(Lock lock) {
    return Map.of("holder", lock.holder == null ? "nobody" : lock.holder, "line", lock.line);
  }

  /** Speaks Bisim's protocol, which is the same for every spec. */
  public static void main(String[] arguments) throws IOException {
    var in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    Lock subject = null;
    for (String line; (line = in.readLine()) != null; ) {
      var request = (Map<?, ?>) Json.parse(line);
      var out = new StringBuilder();
      if (request.containsKey("bisim")) {
        reply(out, Map.of("version", 1, "actions", ACTIONS.keySet()));
      } else if (request.containsKey("start")) {
        subject = start((Map<?, ?>) request.get("constants"), (Map<?, ?>) request.get("start"));
        reply(out, Map.of("state", observe(subject)));
      } else {
        for (Object each : (List<?>) request.get("steps")) {
          var step = (Map<?, ?>) each;
          boolean taken = ACTIONS.get(step.get("action")).test(subject, (Map<?, ?>) step.get("args"));
          if (!taken && step.containsKey("brief")) reply(out, Map.of("refused", true));
          else reply(out, Map.of("refused", !taken, "state", observe(subject)));
        }
      }
      System.out.write(out.toString().getBytes(UTF_8));
      System.out.flush();
    }
  }

  static void reply(StringBuilder out, Object message) {
    out.append("@bisim ").append(Json.write(message)).append('\n');
  }
}

/** The code under test. Clients wait in a FIFO queue, line. A refused call returns false. */
class Lock {
  String holder;
  final Deque<String> line = new ArrayDeque<>();

  boolean ask(String client) {
    if (client.equals(holder) || line.contains(client)) return false;
    line.add(client);
    return true;
  }

  boolean grant() {
    if (holder != null || line.isEmpty()) return false;
    holder = line.remove();
    return true;
  }

  boolean giveBack(String client) {
    if (!client.equals(holder)) return false;
    holder = null;
    return true;
  }
}

/** Enough JSON for the protocol. In a Maven or Gradle project, use its JSON library instead. */
class Json {
  static final Pattern TOKEN = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|[-\\w]+|[\\[\\]{}]");
  static final Pattern ESCAPE = Pattern.compile("\\\\(u....|.)");
  static final Pattern SPECIAL = Pattern.compile("[\"\\\\\\p{Cntrl}]");

  static Object parse(String text) {
    var tokens = TOKEN.matcher(text).results().map(MatchResult::group).iterator();
    return read(tokens.next(), tokens);
  }

  static Object read(String token, Iterator<String> rest) {
    if (token.equals("[")) {
      var list = new ArrayList<Object>();
      for (String next; !(next = rest.next()).equals("]"); ) list.add(read(next, rest));
      return list;
    }
    if (token.equals("{")) {
      var map = new LinkedHashMap<Object, Object>();
      for (String key; !(key = rest.next()).equals("}"); )
        map.put(read(key, rest), read(rest.next(), rest));
      return map;
    }
    if (token.equals("true") || token.equals("false")) return Boolean.valueOf(token);
    if (!token.startsWith("\"")) return Integer.valueOf(token);
    return ESCAPE.matcher(token.substring(1, token.length() - 1)).replaceAll(Json::unescape);
  }

  static String unescape(MatchResult match) {
    String code = match.group(1);
    if (code.length() == 1) code = "\"\\\b\f\n\r\t".split("")["\"\\bfnrt".indexOf(code)];
    else code = Character.toString(Integer.parseInt(code.substring(1), 16));
    return Matcher.quoteReplacement(code);
  }

  static String write(Object value) {
    return switch (value) {
      case null -> "null";
      case Number _, Boolean _ -> value.toString();
      case Map<?, ?> map ->
          map.entrySet().stream()
              .map(entry -> write(entry.getKey().toString()) + ":" + write(entry.getValue()))
              .collect(joining(",", "{", "}"));
      case Collection<?> items -> items.stream().map(Json::write).collect(joining(",", "[", "]"));
      default -> '"' + SPECIAL.matcher(value.toString()).replaceAll(Json::escape) + '"';
    };
  }

  static String escape(MatchResult match) {
    return "\\\\u%04x".formatted((int) match.group().charAt(0));
  }
}
