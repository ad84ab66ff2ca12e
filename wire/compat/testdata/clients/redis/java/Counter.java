import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import java.util.Set;
import org.redisson.Redisson;
import org.redisson.config.Config;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.JedisSentineled;

/** Increments a counter through Sentinel with Jedis, Lettuce or Redisson (see package redissentinel): Counter name. */
public class Counter {
    static final String[] sentinels = System.getenv("SENTINELS").split(",");
    static final String password = System.getenv("PASSWORD"), sentinelPassword = System.getenv("SENTINEL_PASSWORD");

    public static void main(String[] args) throws Exception {
        String key = args[0];
        Runnable count = key.equals("jedis") ? jedis(key) : key.equals("lettuce") ? lettuce(key) : redisson(key);
        for (;; Thread.sleep(100)) {
            try {
                count.run();
            } catch (RuntimeException e) {
                System.out.println(e);
            }
        }
    }

    static Runnable jedis(String key) {
        var addresses = Set.copyOf(java.util.Arrays.stream(sentinels).map(redis.clients.jedis.HostAndPort::from).toList());
        var client = new JedisSentineled("mymaster", DefaultJedisClientConfig.builder().password(password).build(), addresses,
                DefaultJedisClientConfig.builder().password(sentinelPassword).build());
        return () -> client.incr(key);
    }

    static Runnable lettuce(String key) {
        var uri = RedisURI.builder().withSentinelMasterId("mymaster");
        for (String address : sentinels) {
            uri.withSentinel(RedisURI.create("redis://" + (sentinelPassword == null ? "" : ":" + sentinelPassword + "@") + address));
        }
        if (password != null) {
            uri.withPassword(password.toCharArray());
        }
        var connection = MasterReplica.connect(RedisClient.create(), StringCodec.UTF8, uri.build());
        connection.setReadFrom(ReadFrom.REPLICA);
        return () -> {
            connection.sync().get(key);
            connection.sync().incr(key);
        };
    }

    static Runnable redisson(String key) {
        var config = new Config();
        var servers = config.useSentinelServers().setMasterName("mymaster").setPassword(password).setSentinelPassword(sentinelPassword).setConnectTimeout(60_000).setTimeout(30_000);
        for (String address : sentinels) {
            servers.addSentinelAddress("redis://" + address);
        }
        var counter = Redisson.create(config).getAtomicLong(key);
        return () -> {
            counter.get();
            counter.incrementAndGet();
        };
    }
}
