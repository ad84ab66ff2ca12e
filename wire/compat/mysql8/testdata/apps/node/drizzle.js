// Drizzle's relational queries in both modes, and its query builder.
const { sql, eq, gt, desc, avg } = require('drizzle-orm');
const { drizzle } = require('drizzle-orm/mysql2');
const { url, show, refused } = require('./show');
const schema = require('./drizzle_schema'), { users, posts, dear } = schema;

(async () => {
  const db = drizzle(url, { schema, mode: 'default' });
  show('ids', await db.insert(users).values([{ name: 'Zoë 🐼' }, { name: 'Bo' }, { name: 'Cy' }]).$returningId());
  await db.insert(posts).values([1, 2, 3, 4, 5, 6].map(n => ({ author: n % 2 + 1, price: n * 5 % 7 + .5, weight: n / 10, at: new Date(1e12 + n) })));
  await db.insert(users).values({ name: 'BO' }).onDuplicateKeyUpdate({ set: { role: 'writer' } });
  for (const mode of ['default', 'planetscale']) for (const limit of [2, undefined]) {
    show(mode, await drizzle(db.$client, { schema, mode }).query.users.findMany({
      columns: { made: false }, orderBy: users.id, with: { posts: { orderBy: desc(posts.price), limit, with: { user: { columns: { made: false } } } } },
    }));
  }
  const mean = db.$with('mean').as(db.select({ value: avg(posts.price).as('value') }).from(posts));
  show('with', (await db.with(mean).update(posts).set({ weight: 9 }).where(gt(posts.price, sql`(select * from ${mean})`)))[0].changedRows);
  show('except', await db.select({ id: posts.id }).from(posts).except(db.select().from(dear)).orderBy(sql`id`));
  show('count', await db.select({ n: db.$count(posts, eq(posts.author, users.id)) }).from(users).orderBy(users.id));
  await db.transaction(async tx => {
    await tx.select().from(posts).where(eq(posts.id, 1)).for('share');
    show('skip', await db.select().from(posts).orderBy(posts.id).limit(1).for('update', { skipLocked: true }));
    await refused('check', tx.transaction(inner => inner.insert(posts).values({ price: -1 })));
    await tx.delete(users).where(eq(users.id, 1));
  }, { isolationLevel: 'read committed', accessMode: 'read write' });
  await db.$client.end();
})();
