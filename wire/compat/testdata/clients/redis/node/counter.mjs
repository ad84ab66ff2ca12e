// Increments a counter through Sentinel with ioredis or node-redis (see package redissentinel): counter.mjs name.
import { setTimeout } from 'node:timers/promises';
import Redis from 'ioredis';
import { createSentinel } from 'redis';

const key = process.argv[2];
const { SENTINELS, PASSWORD: password, SENTINEL_PASSWORD: sentinelPassword } = process.env;
const sentinels = SENTINELS.split(',').map((text) => ({ host: text.split(':')[0], port: Number(text.split(':')[1]) }));
const log = (e) => console.log(e.message);
let master, replica;
if (key === 'ioredis') {
  [master, replica] = ['master', 'slave'].map((role) => new Redis({ name: 'mymaster', role, sentinels, password, sentinelPassword, failoverDetector: true }).on('error', log));
} else {
  const options = { nodeClientOptions: { password }, sentinelClientOptions: { password: sentinelPassword }, replicaPoolSize: 1 };
  master = replica = await createSentinel({ name: 'mymaster', sentinelRootNodes: sentinels, ...options }).on('error', log).connect();
}
for (; ; await setTimeout(100)) await replica.get(key).then(() => master.incr(key)).catch(log);
