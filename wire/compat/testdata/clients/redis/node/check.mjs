// Checks typical uses of ioredis, node-redis and BullMQ: check.mjs host port. It
// prints the number of checks.
import assert from 'node:assert/strict';
import Redis from 'ioredis';
import { createClient } from 'redis';
import { Queue, Worker, QueueEvents } from 'bullmq';

const [host, port] = [process.argv[2], Number(process.argv[3])];
let checks = 0;
const same = (have, want) => {
  checks++;
  assert.deepEqual(have, want, `check ${checks}`);
};

async function io() {
  const r = new Redis(port, host);
  await r.flushall();
  same(await r.set('name', 'panda', 'EX', 100), 'OK');
  same(await r.get('name'), 'panda');
  same(await r.hset('user', { name: 'Ann', age: 3 }), 2);
  same(await r.hgetall('user'), { name: 'Ann', age: '3' });
  same(await r.multi().incr('n').incr('n').get('n').exec(), [[null, 1], [null, 2], [null, '2']]);
  same(await r.pipeline().lpush('l', 1, 2).lrange('l', 0, -1).exec(), [[null, 2], [null, ['2', '1']]]);
  const keys = [];
  for await (const some of r.scanStream({ match: 'n*' })) keys.push(...some);
  same(keys.sort(), ['n', 'name']);
  const waits = new Redis(port, host);
  const popped = waits.blpop('inbox', 5);
  setTimeout(() => r.rpush('inbox', 'hello'), 50);
  same(await popped, ['inbox', 'hello']);
  const heard = new Promise((resolve) => waits.on('message', (channel, text) => resolve([channel, text])));
  same(await waits.subscribe('news'), 1);
  await r.publish('news', 'hi');
  same(await heard, ['news', 'hi']);
  r.defineCommand('double', { numberOfKeys: 1, lua: "return redis.call('get', KEYS[1]) * 2" });
  same(await r.double('n'), 4);
  const id = await r.xadd('events', '*', 'kind', 'login');
  same(await r.xread('STREAMS', 'events', 0), [['events', [[id, ['kind', 'login']]]]]);
  waits.disconnect();
  r.disconnect();
}

async function node() {
  const r = await createClient({ url: `redis://${host}:${port}`, RESP: 3 }).connect();
  await r.flushAll();
  same(await r.set('name', 'panda', { EX: 100 }), 'OK');
  same(await r.get('name'), 'panda');
  same(await r.zAdd('board', [{ score: 1, value: 'ann' }, { score: 2, value: 'bob' }]), 2);
  same(await r.zRangeWithScores('board', 0, -1), [{ value: 'ann', score: 1 }, { value: 'bob', score: 2 }]);
  same(await r.multi().set('a', '1').get('a').exec(), ['OK', '1']);
  const other = r.duplicate();
  await other.connect();
  const heard = new Promise((resolve) => other.subscribe('news', resolve));
  await new Promise((resolve) => setTimeout(resolve, 100));
  same(await r.publish('news', 'hi'), 1);
  same(await heard, 'hi');
  await other.close();
  await r.close();
}

async function queue() {
  const connection = { host, port, maxRetriesPerRequest: null };
  const q = new Queue('mails', { connection });
  const events = new QueueEvents('mails', { connection });
  await events.waitUntilReady();
  const worker = new Worker('mails', async (job) => job.data.n * 2, { connection, concurrency: 4 });
  const jobs = await q.addBulk([1, 2, 3, 4].map((n) => ({ name: 'mail', data: { n } })));
  const later = await q.add('mail', { n: 5 }, { delay: 200 });
  same(await Promise.all([...jobs, later].map((job) => job.waitUntilFinished(events, 10000))), [2, 4, 6, 8, 10]);
  same((await q.getJobCounts('completed')).completed, 5);
  await worker.close();
  await events.close();
  await q.close();
}

await io();
await node();
await queue();
console.log(checks);
process.exit(0);
