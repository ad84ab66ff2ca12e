// Enqueues and runs jobs with BullMQ: see package redissentinel.
import { appendFileSync, statSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';

const { SENTINELS, PASSWORD, SENTINEL_PASSWORD, SERVER, JOBS_DIR } = process.env;
const address = (text) => ({ host: text.split(':')[0], port: Number(text.split(':')[1]) });
const where = SERVER ? address(SERVER) : { name: 'mymaster', sentinels: SENTINELS.split(',').map(address), sentinelPassword: SENTINEL_PASSWORD };
const connection = { ...where, password: PASSWORD };
const record = (name, numbers) => appendFileSync(`${JOBS_DIR}/${name}`, `${numbers.join('\n')}\n`);
const log = (e) => console.log(e.message);

const queue = new Queue('jobs', { connection, defaultJobOptions: { removeOnComplete: true } }).on('error', log);
// By default BullMQ fails a job without running it once it has stalled twice, as when two faults cut off its reply.
const run = async (job) => {
  record('done', [job.data]);
  if (job.stalledCounter > 1) record('stalled', [job.data]);
};
new Worker('jobs', run, { connection, concurrency: 25, maxStalledCount: 1000 }).on('error', log).on('failed', (job, e) => log(e));
for (let sent = 0, last = 0; ; await setTimeout(50)) {
  const numbers = Array.from({ length: Math.min(100, statSync(`${JOBS_DIR}/wanted`).size - sent) }, () => ++last);
  if (numbers.length === 0) continue;
  try {
    await queue.addBulk(numbers.map((data) => ({ name: 'job', data })));
    record('sent', numbers);
    sent += numbers.length;
  } catch (e) {
    log(e);
  }
}
