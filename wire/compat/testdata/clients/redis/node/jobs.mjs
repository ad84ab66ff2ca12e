// Enqueues and runs jobs with default settings: jobs.mjs host port.
import { appendFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';

const connection = { host: process.argv[2], port: Number(process.argv[3]) };
const record = (name, number) => appendFileSync(`${process.env.JOBS_DIR}/${name}`, `${number}\n`);
const queue = new Queue('jobs', { connection }).on('error', (e) => console.log(e.message));
new Worker('jobs', async (job) => record('done', job.data), { connection }).on('error', (e) => console.log(e.message));
for (let number = 1; number <= Number(process.env.JOBS); number++) {
  await queue.add('job', number).then(() => record('sent', number), (e) => console.log('not enqueued:', number, e.message));
  await setTimeout(10);
}
record('sent', 'end');
