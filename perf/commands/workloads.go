package commands

// A family is a data set and the workloads that run on it. In a request, words are separated by
// blanks, and these placeholders are replaced:
//
//	%k  a key's number, in 12 digits       %m  a member's number, in 12 digits
//	%n  a member's number, unpadded        %r  a random number below a million
//	%v  100 bytes                          %b  128 KiB of random bytes
//	%x  a longitude and a latitude         ~   a blank within a word
//
// Requests that are separated by " ; " form one workload, and share %k and %m.
type family struct {
	name          string
	keys, members int
	fill          []string // each runs once for every member of every key
	workloads     []string
}

// limits holds the maximum ratios for the most common commands. Any other command's limit is 1.
var limits = map[string]float64{
	"string/GET key:%k": 0.4, "string/SET key:%k %v": 0.4, "string/INCR n:%k": 0.6,
	"large-hash/HSET hash f:%m value": 0.6, "queue/LPUSH list value": 0.6, "large-set/SADD set m:%m": 0.6,
	"large-zset/ZADD zset %r m:%m": 0.6, "log/XADD log * field value": 0.6,
}

const computingScript = "local~s=0~for~i=1,500~do~s=s+i%7*2.5~end~return~redis.call('incrby',KEYS[1],1)"

var families = []family{
	{"string", 100_000, 1, []string{"SET key:%k %v", "SET n:%k 1000"}, []string{
		"GET key:%k", "SET key:%k %v", "INCR n:%k", "GET none:%k", "SET ttl:%k %v EX 1000", "SET key:%k %v NX", "SETEX ttl:%k 1000 %v",
		"GETSET key:%k %v", "GETEX ttl:%k EX 1000", "STRLEN key:%k", "GETRANGE key:%k 10 50", "SETRANGE key:%k 10 abc",
		"APPEND a:%k abcdefgh ; APPEND a:%k abcdefgh ; GETDEL a:%k", "INCRBYFLOAT f:%k 1.5", "LCS key:%k n:%k LEN",
		"MGET key:%k n:%k none:%k key:000000000001 key:000000000002", "MSET x:%k 1 y:%k 2 z:%k 3",
		"SET new:%k %v ; DEL new:%k", "EXISTS key:%k", "TYPE key:%k", "EXPIRE n:%k 1000", "TTL n:%k", "PERSIST n:%k", "TOUCH key:%k",
		"RENAME key:%k other:%k ; RENAME other:%k key:%k", "COPY key:%k copy:%k REPLACE", "DUMP key:%k", "OBJECT ENCODING key:%k",
		"MEMORY USAGE key:%k", "SCAN 0 COUNT 100", "RANDOMKEY", "DBSIZE",
	}},
	{"server", 1000, 1, []string{"SET key:%k 1"}, []string{
		"PING", "ECHO %v", "SELECT 0", "TIME", "CLIENT ID", "CLIENT SETNAME name", "CONFIG GET maxmemory", "INFO", "KEYS key:00000000001*",
		"PUBLISH channel %v", "MULTI ; INCR key:%k ; EXPIRE key:%k 1000 ; EXEC", "WATCH key:%k ; UNWATCH",
		"EVAL return~1 0", "EVAL return~redis.call('get',KEYS[1]) 1 key:%k", "EVAL " + computingScript + " 1 key:%k",
	}},
	{"bitmap", 2, 1, []string{"SET bits:%k %b", "SETRANGE zeros 131071 x"}, []string{
		"SETBIT bits:%k %r 1", "GETBIT bits:%k %r", "BITCOUNT bits:%k", "BITPOS zeros 1", "BITFIELD bits:%k INCRBY u8 %r 1 GET u4 0",
		"BITOP AND target bits:000000000000 bits:000000000001", "BITOP XOR target bits:000000000000 bits:000000000001",
		"BITOP NOT target bits:%k", "GET bits:%k",
	}},
	{"dense-hll", 2, 20_000, []string{"PFADD hll:%k %k%m"}, []string{
		"PFADD hll:%k %r", "PFCOUNT hll:%k", "PFADD hll:%k %r%r ; PFCOUNT hll:%k", "PFCOUNT hll:000000000000 hll:000000000001",
		"PFMERGE target hll:000000000000 hll:000000000001",
	}},
	{"sparse-hll", 200, 100, []string{"PFADD hll:%k %m"}, []string{
		"PFADD hll:%k %m", "PFADD new:%k a%m b%m ; PFCOUNT new:%k ; DEL new:%k", "PFCOUNT hll:%k hll:000000000001", "PFMERGE target hll:%k",
	}},
	{"hash", 2000, 20, []string{"HSET hash:%k f:%m 1000"}, []string{
		"HSET hash:%k f:%m 2000", "HGET hash:%k f:%m", "HMGET hash:%k f:%m f:000000000001 none", "HINCRBY hash:%k f:%m 1",
		"HINCRBYFLOAT hash:%k float 1.5", "HEXISTS hash:%k f:%m", "HLEN hash:%k", "HGETALL hash:%k", "HKEYS hash:%k",
		"HDEL hash:%k f:%m ; HSETNX hash:%k f:%m 1", "HRANDFIELD hash:%k 5", "HSCAN hash:%k 0", "DUMP hash:%k", "COPY hash:%k copy:%k REPLACE",
	}},
	{"large-hash", 1, 100_000, []string{"HSET hash f:%m value"}, []string{
		"HSET hash f:%m value", "HGET hash f:%m", "HDEL hash f:%m ; HSET hash f:%m value", "HRANDFIELD hash", "HSCAN hash 0 COUNT 100",
	}},
	{"list", 500, 100, []string{"RPUSH list:%k e:%m"}, []string{
		"LPUSH list:%k e:%m ; LPOP list:%k", "LRANGE list:%k 0 99", "LINDEX list:%k %n", "LSET list:%k %n e:%n", "LLEN list:%k",
		"LPOS list:%k e:%m", "LINSERT list:%k BEFORE e:%m new ; LREM list:%k 1 new", "RPOPLPUSH list:%k list:%k",
		"LPUSH list:%k e:%m ; LTRIM list:%k 0 99", "SORT list:%k ALPHA LIMIT 0 10",
	}},
	{"queue", 1, 100_000, []string{"RPUSH list value"}, []string{
		"LINDEX list %n", "RPUSH list value ; LPOP list", "LPUSH list value ; BRPOP list 1", "LMOVE list list LEFT RIGHT", "LPUSH list value",
	}},
	{"set", 500, 100, []string{"SADD set:%k m:%m", "SADD ints:%k %n"}, []string{
		"SISMEMBER set:%k m:%m", "SISMEMBER ints:%k %n", "SREM set:%k m:%m ; SADD set:%k m:%m", "SREM ints:%k %n ; SADD ints:%k %n", "SCARD set:%k",
		"SMEMBERS set:%k", "SRANDMEMBER set:%k 5", "SINTER set:%k set:000000000001", "SINTER ints:%k ints:000000000001",
		"SUNION set:%k set:000000000001", "SDIFF set:%k set:000000000001", "SINTERCARD 2 set:%k set:000000000001",
		"SUNIONSTORE target set:%k set:000000000001", "SORT ints:%k LIMIT 0 10",
	}},
	{"large-set", 1, 100_000, []string{"SADD set m:%m"}, []string{
		"SADD set m:%m", "SISMEMBER set m:%m", "SRANDMEMBER set", "SSCAN set 0 COUNT 100", "SPOP set ; SADD set m:%r",
	}},
	{"zset", 500, 100, []string{"ZADD zset:%k %r m:%m"}, []string{
		"ZADD zset:%k %r m:%m", "ZSCORE zset:%k m:%m", "ZINCRBY zset:%k 1.5 m:%m", "ZRANK zset:%k m:%m", "ZRANGE zset:%k 0 99",
		"ZREVRANGE zset:%k 0 9 WITHSCORES", "ZCOUNT zset:%k 0 %r", "ZREM zset:%k m:%m ; ZADD zset:%k %r m:%m",
		"ZUNION 2 zset:%k zset:000000000001", "ZINTERSTORE target 2 zset:%k zset:000000000001", "ZDIFF 2 zset:%k zset:000000000001",
		"ZRANGESTORE target zset:%k 0 49",
	}},
	{"large-zset", 1, 100_000, []string{"ZADD zset %r m:%m", "ZADD lex 0 m:%m"}, []string{
		"ZADD zset %r m:%m", "ZSCORE zset m:%m", "ZINCRBY zset 1 m:%m", "ZRANK zset m:%m", "ZRANGEBYSCORE zset %r +inf LIMIT 0 10",
		"ZRANGEBYLEX lex [m:%m + LIMIT 0 10", "ZCOUNT zset 0 %r", "ZRANDMEMBER zset", "ZPOPMIN zset ; ZADD zset %r m:%r",
	}},
	{"geo", 1, 20_000, []string{"GEOADD places %x m:%m"}, []string{
		"GEOADD places %x m:%m", "GEOPOS places m:%m", "GEODIST places m:%m m:000000000001", "GEOHASH places m:%m",
		"GEOSEARCH places FROMLONLAT %x BYRADIUS 2 km ASC COUNT 10",
	}},
	{"log", 1, 10_000, []string{"XADD stream 1%m-0 field value"}, []string{
		"XADD log * field value", "XADD capped MAXLEN 1000 * field value", "XLEN stream", "XRANGE stream 1%m + COUNT 10",
		"XREVRANGE stream + - COUNT 10", "XREAD COUNT 10 STREAMS stream 1%m", "XINFO STREAM stream",
		"XGROUP CREATE stream group 1%m-0 ; XREADGROUP GROUP group consumer COUNT 10 STREAMS stream > ; XACK stream group 1%m-0 ; XGROUP DESTROY stream group",
	}},
}
