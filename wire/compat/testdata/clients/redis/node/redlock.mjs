// Exercises typical uses of Redlock: redlock.mjs host port. It prints the answers.
import Redis from 'ioredis';
import Redlock from 'redlock';

const r = new Redis(Number(process.argv[3]), process.argv[2]);
await r.flushall();
const patient = new Redlock([r], { retryCount: 200, retryDelay: 20 });
const hasty = new Redlock([r], { retryCount: 0 });
let lock = await patient.acquire(['a', 'b'], 60000);
console.log('held:', await r.exists('a', 'b'));
console.log('other:', await hasty.acquire(['b'], 60000).then(() => 'got it', (e) => e.constructor.name));
lock = await lock.extend(60000);
const waits = patient.acquire(['a'], 60000);
await lock.release();
await (await waits).release();
console.log('left:', await r.dbsize());
process.exit(0);
