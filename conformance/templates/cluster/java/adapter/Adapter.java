import java.io.IOException;
import java.util.*;

/** A replicated log under "bisim fuzz". Replace Replica with a wrapper around your own node. */
public class Adapter {
  public static void main(String[] arguments) throws IOException {
    var cluster = new Cluster<Replica, Replica.Message>("paxos", Replica::new, Replica::receive, Replica::view);
    cluster.rules = "log";
    cluster.timers.put("heartbeat", Replica::replicate);
    cluster.timeouts.put("election", Replica::campaign);
    cluster.write = Replica::write;
    cluster.restarts = true;
    cluster.serve();
  }
}

/** Paxos, with the whole log in each message. */
class Replica {
  /** A log, and the ballot in which it was proposed. The log of one ballot only grows. */
  record Proposal(int ballot, List<Integer> log) {}

  interface Message {}
  record Prepare(int ballot) implements Message {}
  record Promise(int ballot, Proposal accepted) implements Message {}
  record Accept(Proposal proposal, int decided) implements Message {}
  record Accepted(int ballot, int length) implements Message {}

  static class Disk {
    int promised;
    Proposal accepted = new Proposal(0, List.of());
  }

  static final Comparator<Proposal> RANK =
      Comparator.comparingInt(Proposal::ballot).thenComparingInt(each -> each.log().size());

  final Cluster.Context<Message> context;
  final Disk disk;
  /** The ballot of this node's latest campaign, and the answers to it. */
  int ballot;
  final Map<String, Proposal> promises = new TreeMap<>();
  final Map<String, Integer> lengths = new TreeMap<>();
  /** Null until a majority has promised. */
  List<Integer> log;
  final List<Integer> decided = new ArrayList<>();
  final Map<Integer, Cluster.Reply> calls = new HashMap<>();

  Replica(Cluster.Context<Message> context) {
    this.context = context;
    disk = (Disk) context.disk().computeIfAbsent("state", _ -> new Disk());
  }

  boolean campaign() {
    int count = context.nodes().size();
    ballot = (disk.promised / count + 1) * count + context.nodes().indexOf(context.name());
    disk.promised = ballot;
    promises.clear();
    lengths.clear();
    log = null;
    broadcast(new Prepare(ballot));
    return true;
  }

  boolean replicate() {
    if (log == null) return false;
    broadcast(new Accept(new Proposal(ballot, List.copyOf(log)), decided.size()));
    return true;
  }

  boolean write(int value, Cluster.Reply reply) {
    if (log == null) return false;
    log.add(value);
    calls.put(value, reply);
    return replicate();
  }

  void receive(String from, Message message) {
    int majority = context.nodes().size() / 2 + 1;
    switch (message) {
      case Prepare m when m.ballot() >= disk.promised -> {
        disk.promised = m.ballot();
        context.send(from, new Promise(m.ballot(), disk.accepted));
      }
      case Promise m when m.ballot() == ballot && log == null -> {
        promises.put(from, m.accepted());
        if (promises.size() == majority) {
          // To see a failure, change max to min: the leader then loses writes.
          log = new ArrayList<>(Collections.max(promises.values(), RANK).log());
          replicate();
        }
      }
      case Accept(var proposal, int length) when proposal.ballot() >= disk.promised -> {
        decide(proposal.log(), length);
        disk.promised = proposal.ballot();
        if (RANK.compare(proposal, disk.accepted) > 0) disk.accepted = proposal;
        context.send(from, new Accepted(proposal.ballot(), proposal.log().size()));
      }
      case Accepted m when m.ballot() == ballot -> {
        lengths.put(from, m.length());
        if (lengths.values().stream().filter(each -> each >= m.length()).count() >= majority)
          decide(log, m.length());
      }
      default -> {}
    }
    if (disk.promised > ballot) {
      ballot = 0;
      log = null;
    }
  }

  void decide(List<Integer> values, int length) {
    while (decided.size() < Math.min(length, values.size())) {
      int value = values.get(decided.size());
      decided.add(value);
      if (calls.containsKey(value)) calls.remove(value).ok(null);
    }
  }

  void broadcast(Message message) {
    for (String to : context.nodes()) context.send(to, message);
  }

  Map<String, ?> view() {
    return Cluster.object("promised", disk.promised, "decided", decided, "applied", decided);
  }
}
