// Exercises typical uses of hiredis: check host port. It prints the answers.
#include <hiredis/hiredis.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void show(const redisReply *r) {
	switch (r->type) {
	case REDIS_REPLY_INTEGER:
		printf(" %lld", r->integer);
		break;
	case REDIS_REPLY_NIL:
		printf(" nil");
		break;
	case REDIS_REPLY_ARRAY:
		printf(" [");
		for (size_t i = 0; i < r->elements; i++)
			show(r->element[i]);
		printf(" ]");
		break;
	default:
		printf(" %zu:%s", r->len, r->str);
	}
}

static void ask(redisContext *c, const char *request) {
	redisReply *r = redisCommand(c, request);
	if (r == NULL) {
		printf("%s: %s\n", request, c->errstr);
		exit(1);
	}
	printf("%s:", request);
	show(r);
	printf("\n");
	freeReplyObject(r);
}

int main(int argc, char **argv) {
	redisContext *c = redisConnect(argv[1], atoi(argv[2]));
	if (c == NULL || c->err)
		return 1;
	const char *requests[] = {"FLUSHALL", "SET name panda", "GET name", "GET nothing", "INCR name", "RPUSH l a b", "LRANGE l 0 -1", "MULTI", "INCR n",
		"LPOP l", "EXEC", "ZADD z 1.5 a", "ZSCORE z a", "NOTHING x", "SUBSCRIBE news", "UNSUBSCRIBE news", "PING"};
	for (size_t i = 0; i < sizeof requests / sizeof *requests; i++)
		ask(c, requests[i]);
	redisReply *r = redisCommand(c, "SET %b %b", "k\0x", (size_t)3, "a\0\r\nb", (size_t)5);
	freeReplyObject(r);
	r = redisCommand(c, "STRLEN %b", "k\0x", (size_t)3);
	printf("binary: %lld\n", r->integer);
	freeReplyObject(r);
	for (int i = 0; i < 10000; i++)
		redisAppendCommand(c, "INCRBY sum %d", i);
	for (int i = 0; i < 10000; i++) {
		if (redisGetReply(c, (void **)&r) != REDIS_OK)
			return 1;
		if (i == 9999)
			printf("pipeline: %lld\n", r->integer);
		freeReplyObject(r);
	}
	redisFree(c);
	return 0;
}
