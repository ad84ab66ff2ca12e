import java.util.List;
import java.util.Set;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisCluster;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.exceptions.JedisClusterOperationException;

/** Checks typical uses of Jedis's Redis Cluster client: Cluster host port. It prints the number of checks. */
public class Cluster {
  static int checks;

  static void same(Object have, Object want) {
    checks++;
    if (!have.equals(want)) throw new AssertionError("check " + checks + ": have " + have + ", want " + want);
  }

  public static void main(String[] args) throws Exception {
    try (JedisCluster r = new JedisCluster(Set.of(new HostAndPort(args[0], Integer.parseInt(args[1]))))) {
      same(r.getClusterNodes().size(), 3);
      for (int i = 0; i < 300; i++) same(r.set("jedis" + i, "" + i), "OK");
      for (int i = 0; i < 300; i++) same(r.incr("jedis" + i), i + 1L);
      try (var pipe = r.pipelined()) {
        var answers = new java.util.ArrayList<redis.clients.jedis.Response<String>>();
        for (int i = 0; i < 300; i++) answers.add(pipe.get("jedis" + i));
        pipe.sync();
        for (int i = 0; i < 300; i++) same(answers.get(i).get(), "" + (i + 1));
      }
      same(r.mset("{user}a", "1", "{user}b", "2"), "OK");
      same(r.mget("{user}a", "{user}b"), List.of("1", "2"));
      same(r.eval("return redis.call('get', KEYS[1]) .. redis.call('get', KEYS[2])", 2, "{user}a", "{user}b"), "12");
      try {
        r.mget("a", "b");
        same("it was done", "an error");
      } catch (JedisClusterOperationException e) {
        same(true, true);
      }
      var heard = new java.util.concurrent.LinkedBlockingQueue<String>();
      var listener = new JedisPubSub() {
        public void onSubscribe(String channel, int n) { heard.add("subscribed"); }
        public void onMessage(String channel, String message) { heard.add(message); }
      };
      var thread = new Thread(() -> r.subscribe(listener, "jedis news"));
      thread.start();
      same(heard.take(), "subscribed");
      r.publish("jedis news", "x");
      same(heard.take(), "x");
      listener.unsubscribe();
      thread.join();
    }
    System.out.println(checks);
  }
}
