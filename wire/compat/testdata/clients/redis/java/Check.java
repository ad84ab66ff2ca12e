import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.config.Config;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.StringRedisSerializer;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;
import redis.clients.jedis.JedisPooled;
import redis.clients.jedis.params.SetParams;
import redis.clients.jedis.params.XReadGroupParams;
import redis.clients.jedis.StreamEntryID;

/** Exercises typical uses of Jedis, Lettuce, Redisson's locks and Spring's sessions: Check host port. It prints the answers. */
public class Check {
  static void say(String what, Object answer) { System.out.println(what + ": " + answer); }

  static void jedis(String host, int port) {
    try (JedisPooled r = new JedisPooled(host, port)) {
      say("set", r.set("name", "panda", SetParams.setParams().ex(100).nx()));
      say("get", r.get("name"));
      say("hash", r.hset("user", Map.of("name", "Ann", "age", "3")) + " " + new TreeMap<>(r.hgetAll("user")));
      say("list", r.rpush("jobs", "a", "b", "c") + " " + r.lrange("jobs", 0, -1) + " " + r.blpop(1, "jobs"));
      say("zset", r.zadd("board", Map.of("ann", 1.5, "bob", 2.0)) + " " + r.zrangeWithScores("board", 0, -1));
      say("set of", r.sadd("tags", "x", "y") + " " + new TreeSet<>(r.smembers("tags")));
      StreamEntryID id = r.xadd("events", new StreamEntryID(5, 1), Map.of("kind", "login"));
      say("stream", id + " " + r.xgroupCreate("events", "g", new StreamEntryID(0, 0), true));
      say("group", r.xreadGroup("g", "c", XReadGroupParams.xReadGroupParams().count(1), Map.of("events", StreamEntryID.UNRECEIVED_ENTRY)));
      say("ack", r.xack("events", "g", id));
      try (var tx = r.multi()) {
        var n = tx.incr("n");
        tx.incr("n");
        say("exec", tx.exec() + " " + n.get());
      }
      say("script", r.eval("return {KEYS[1], ARGV[1], 3}", List.of("k"), List.of("v")));
      try {
        r.incr("name");
      } catch (RuntimeException e) {
        say("error", e.getMessage());
      }
    }
  }

  static void lettuce(String host, int port) throws Exception {
    RedisClient client = RedisClient.create(RedisURI.create(host, port)); // speaks RESP3
    var connection = client.connect();
    var r = connection.sync();
    say("set", r.set("name", "panda") + " " + r.get("name"));
    say("hash", r.hset("user", Map.of("name", "Ann")) + " " + r.hgetall("user"));
    say("zset", r.zadd("board", 1.5, "ann") + " " + r.zrangeWithScores("board", 0, -1));
    r.multi();
    r.incr("n");
    r.get("n");
    say("exec", r.exec().stream().toList());
    say("script", (List<?>) r.eval("return {1, ARGV[1]}", ScriptOutputType.MULTI, new String[0], "v"));
    var heard = new CompletableFuture<String>();
    var listener = client.connectPubSub();
    listener.addListener(new RedisPubSubAdapter<>() {
      @Override public void message(String channel, String text) { heard.complete(channel + " " + text); }
    });
    listener.sync().subscribe("news");
    say("publish", r.publish("news", "hi") + " " + heard.get(20, TimeUnit.SECONDS));
    var many = connection.async();
    connection.setAutoFlushCommands(false);
    var last = many.incrby("m", 1);
    for (int i = 0; i < 99; i++) last = many.incrby("m", 1);
    connection.flushCommands();
    say("pipeline", last.get(20, TimeUnit.SECONDS));
    client.shutdown(0, 1, TimeUnit.SECONDS);
  }

  static void redlock(String host, int port) throws Exception {
    Config config = new Config();
    config.useSingleServer().setAddress("redis://" + host + ":" + port).setConnectionMinimumIdleSize(2).setConnectionPoolSize(4);
    var r = Redisson.create(config);
    RLock lock = r.getLock("lock");
    say("lock", lock.tryLock(1, 60, TimeUnit.SECONDS) + " " + lock.isHeldByCurrentThread());
    say("other", CompletableFuture.supplyAsync(() -> { // try the lock from another thread
      try {
        return r.getLock("lock").tryLock(50, 1000, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        return null;
      }
    }).get());
    var waits = CompletableFuture.supplyAsync(() -> { // woken by a message
      try {
        boolean got = r.getLock("lock").tryLock(20, 20, TimeUnit.SECONDS);
        r.getLock("lock").unlock();
        return got;
      } catch (InterruptedException e) {
        return null;
      }
    });
    lock.unlock();
    say("waited", waits.get());
    RLock both = r.getMultiLock(r.getLock("a"), r.getLock("b"));
    say("multi", both.tryLock(1, 60, TimeUnit.SECONDS));
    both.unlock();
    var map = r.getMapCache("cache");
    map.put("k", "v", 10, TimeUnit.SECONDS);
    say("map", map.get("k"));
    var delayed = r.getDelayedQueue(r.getBlockingQueue("later"));
    delayed.offer("job", 50, TimeUnit.MILLISECONDS);
    say("delayed", r.getBlockingQueue("later").poll(20, TimeUnit.SECONDS));
  }

  static void sessions(String host, int port) {
    var factory = new LettuceConnectionFactory(host, port);
    factory.afterPropertiesSet();
    factory.start();
    var template = new RedisTemplate<String, Object>();
    template.setKeySerializer(new StringRedisSerializer());
    template.setHashKeySerializer(new StringRedisSerializer());
    template.setConnectionFactory(factory);
    template.afterPropertiesSet();
    var sessions = new RedisIndexedSessionRepository(template);
    sessions.setDefaultMaxInactiveInterval(Duration.ofMinutes(30));
    session(sessions, template);
    factory.destroy();
  }

  static <S extends Session> void session(FindByIndexNameSessionRepository<S> sessions, RedisTemplate<String, Object> template) {
    S s = sessions.createSession();
    s.setAttribute("cart", "three bears");
    s.setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "ann");
    sessions.save(s);
    say("session", sessions.findById(s.getId()).getAttribute("cart").toString());
    say("by name", sessions.findByPrincipalName("ann").size());
    long ttl = template.getExpire("spring:session:sessions:" + s.getId());
    say("expires", ttl > 2000 && ttl <= 2100);
    sessions.deleteById(s.getId());
    say("deleted", sessions.findById(s.getId()));
  }

  interface Part { void run(String host, int port) throws Exception; }

  public static void main(String[] args) {
    int code = 0;
    try {
      for (Part part : List.<Part>of(Check::jedis, Check::lettuce, Check::redlock, Check::sessions)) {
        try (JedisPooled r = new JedisPooled(args[0], Integer.parseInt(args[1]))) {
          r.flushAll();
        }
        part.run(args[0], Integer.parseInt(args[1]));
      }
    } catch (Throwable e) {
      e.printStackTrace();
      code = 1;
    }
    System.exit(code); // exit even if threads are still running
  }
}
