// Exercises the Redisson objects that are implemented with Lua scripts: Scripts host port. It prints the answers.
import static java.util.concurrent.TimeUnit.HOURS;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RateIntervalUnit;
import org.redisson.api.RateType;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

public class Scripts {
  static void say(String what, Object... answers) {
    System.out.println(what + ": " + Arrays.deepToString(answers));
  }

  public static void main(String[] args) {
    try {
      Config config = new Config();
      config.useSingleServer().setAddress("redis://" + args[0] + ":" + args[1]).setConnectionMinimumIdleSize(2).setConnectionPoolSize(4);
      RedissonClient r = Redisson.create(config);
      r.getKeys().flushall();
      locks(r);
      counters(r);
      collections(r);
      // Redisson's own latches and timeouts come and go with time.
      say("keys", r.getKeys().getKeysStream().filter(name -> !name.matches(".*(_latch|rwlock_timeout).*")).sorted().toList());
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  static boolean otherThreadGets(RLock lock) {
    return CompletableFuture.supplyAsync(lock::tryLock).join();
  }

  static void locks(RedissonClient r) {
    var both = r.getReadWriteLock("rw");
    for (RLock lock : List.of(r.getLock("plain"), r.getFairLock("fair"), r.getSpinLock("spin"), r.getFencedLock("fenced"), both.writeLock())) {
      say(lock.getName(), lock.tryLock(), lock.tryLock(), lock.getHoldCount(), otherThreadGets(lock));
      lock.unlock();
      say("unlocked once", lock.isLocked(), lock.forceUnlock(), lock.isLocked());
    }
    say("token", r.getFencedLock("fenced").tryLockAndGetToken());
    say("readers", both.readLock().tryLock(), otherThreadGets(both.readLock()), otherThreadGets(both.writeLock()));
    both.readLock().unlock();
  }

  static void counters(RedissonClient r) throws Exception {
    var limiter = r.getRateLimiter("limiter");
    say("limiter", limiter.trySetRate(RateType.OVERALL, 5, 1, RateIntervalUnit.HOURS), limiter.tryAcquire(3), limiter.tryAcquire(3), limiter.tryAcquire(2), limiter.availablePermits());
    var semaphore = r.getSemaphore("semaphore");
    say("semaphore", semaphore.trySetPermits(3), semaphore.tryAcquire(2), semaphore.tryAcquire(2), semaphore.drainPermits());
    var permits = r.getPermitExpirableSemaphore("permits");
    permits.trySetPermits(2);
    String permit = permits.tryAcquire(0, 1, HOURS);
    say("permits", permits.availablePermits(), permits.updateLeaseTime(permit, 2, HOURS), permits.tryRelease(permit), permits.availablePermits());
    var latch = r.getCountDownLatch("latch");
    latch.trySetCount(2);
    latch.countDown();
    say("latch", latch.getCount());
    var number = r.getAtomicDouble("double");
    say("atomic", number.addAndGet(0.1), number.compareAndSet(0.1, 1e20), number.getAndDelete(), r.getAtomicLong("long").compareAndSet(0, 1L << 60), r.getAtomicLong("long").get());
    var ids = r.getIdGenerator("ids");
    say("ids", ids.tryInit(10, 2), ids.nextId(), ids.nextId(), ids.nextId());
    var bloom = r.<String>getBloomFilter("bloom");
    say("bloom", bloom.tryInit(1000, 0.01), bloom.add(List.of("a", "b", "a")), bloom.contains("a"), bloom.contains("z"), bloom.count());
  }

  static void collections(RedissonClient r) throws Exception {
    var cache = r.<String, String>getMapCache("cache");
    say("cache", cache.put("a", "1", 1, HOURS, 1, HOURS), cache.put("a", "2"), cache.putIfAbsent("b", "3", 1, HOURS), cache.replace("b", "3", "4"), cache.fastRemove("x"));
    cache.putAll(Map.of("c", "5", "d", "6"), 1, HOURS);
    say("cache", new TreeMap<>(cache.readAllMap()), new TreeMap<>(cache.getAll(Set.of("a", "z"))), new TreeSet<>(cache.keySet()), cache.containsValue("5"), cache.remove("c"));
    var bounded = r.<Integer, Integer>getMapCache("bounded");
    bounded.trySetMaxSize(3);
    for (int i = 0; i < 6; i++) bounded.put(i, i);
    say("bounded", bounded.size());
    var set = r.<String>getSetCache("set");
    say("set", set.add("a", 1, HOURS), set.add("a", 1, HOURS), set.addAll(List.of("b", "c")), set.containsAll(List.of("a", "c")), new TreeSet<>(set.readAll()));
    var list = r.<Integer>getList("list");
    list.addAll(List.of(1, 2, 3, 2));
    say("list", list.addAll(1, List.of(7, 8)), list.lastIndexOf(2), list.remove(2), list.set(0, 9), list.retainAll(List.of(9, 2, 3)), list.readAll());
    var multi = r.<String, Integer>getListMultimapCache("multi");
    say("multimap", multi.putAll("k", List.of(1, 2, 2)), multi.expireKey("k", 1, HOURS), multi.containsEntry("k", 2), multi.size(), multi.removeAll("k"));
    var ranks = r.<String>getScoredSortedSet("ranks");
    say("ranks", ranks.addAndGetRank(1.5, "a"), ranks.addAndGetRevRank(0.1, "b"), ranks.addScoreAndGetRank("b", 2), ranks.pollFirst(), ranks.firstScore());
    var sorted = r.<Integer>getPriorityQueue("sorted");
    sorted.addAll(List.of(5, 1, 3));
    say("priority", sorted.poll(), sorted.readAll());
    var ring = r.<Integer>getRingBuffer("ring");
    ring.trySetCapacity(2);
    say("ring", ring.addAll(List.of(1, 2, 3)), ring.readAll());
    var queue = r.<String>getBoundedBlockingQueue("queue");
    say("queue", queue.trySetCapacity(1), queue.offer("a"), queue.offer("b"), queue.poll(), queue.remainingCapacity());
    var delayed = r.getDelayedQueue(r.<String>getQueue("later"));
    delayed.offer("x", 1, HOURS);
    delayed.offer("y", 2, HOURS);
    say("delayed", delayed.contains("x"), delayed.remove("x"), delayed.readAll());
    var series = r.<String, String>getTimeSeries("series");
    series.add(10, "a", "label");
    series.add(20, "b", Duration.ofHours(1));
    say("series", series.range(0, 30), series.getEntry(10).getLabel(), series.lastTimestamp(), series.pollFirst(), series.size());
  }
}
