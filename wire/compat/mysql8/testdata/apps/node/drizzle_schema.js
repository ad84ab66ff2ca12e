// The schema for drizzle.js and drizzle-kit.
const { sql, relations, gt } = require('drizzle-orm');
const m = require('drizzle-orm/mysql-core');

const users = m.mysqlTable('users', {
  id: m.serial().primaryKey(), name: m.varchar({ length: 40 }).notNull().unique(), role: m.mysqlEnum(['reader', 'writer']).default('reader'),
  made: m.timestamp().defaultNow().onUpdateNow(), options: m.json().default({ dark: true }), active: m.boolean().default(true), bio: m.text().default('none'),
});
const posts = m.mysqlTable('posts', {
  id: m.int().autoincrement().primaryKey(), author: m.bigint({ mode: 'number', unsigned: true }).references(() => users.id, { onDelete: 'cascade' }),
  price: m.decimal({ precision: 6, scale: 2 }), at: m.datetime({ fsp: 3 }), weight: m.float(), twice: m.double().generatedAlwaysAs(sql`price * 2`),
}, t => [m.check('priced', sql`${t.price} >= 0`), m.index('by_time').on(t.at).using('btree').algorithm('inplace').lock('none')]);
module.exports = {
  users, posts, dear: m.mysqlView('dear').as(q => q.select({ id: posts.id }).from(posts).where(gt(posts.price, 3))),
  ofUsers: relations(users, ({ many }) => ({ posts: many(posts) })),
  ofPosts: relations(posts, ({ one }) => ({ user: one(users, { fields: [posts.author], references: [users.id] }) })),
};
