// Strapi's schema synchronization, ordered relations, filters and sorting by a relation.
const { Database } = require('@strapi/database');
const { url, show } = require('./show');

const model = (uid, attributes) => ({ uid, singularName: uid, tableName: uid + 's', attributes: { id: { type: 'increments' }, name: { type: 'string' }, ...attributes } });
async function open(more) {
  const connection = { host: '127.0.0.1', port: +new URL(url).port, user: 'app', password: 'secret', database: 'app' };
  const db = new Database({ connection: { client: 'mysql', connection }, settings: { forceMigration: true, migrations: { dir: 'migrations' } }, logger: new console.Console(process.stderr) });
  global.strapi = { db };
  await db.init({ models: [
    model('tag', { articles: { type: 'relation', relation: 'manyToMany', target: 'article', mappedBy: 'tags' } }),
    model('author', { articles: { type: 'relation', relation: 'oneToMany', target: 'article', mappedBy: 'author' } }),
    model('article', {
      body: { type: 'json' }, price: { type: 'decimal' }, at: { type: 'datetime' }, live: { type: 'boolean' }, ...more,
      tags: { type: 'relation', relation: 'manyToMany', target: 'tag', inversedBy: 'articles' },
      author: { type: 'relation', relation: 'manyToOne', target: 'author', inversedBy: 'articles' },
    })] });
  show('sync', await db.schema.sync());
  return db;
}

(async () => {
  let db = await open({ old: { type: 'time' } });
  for (const uid of ['tag', 'author']) show(uid, await db.query(uid).createMany({ data: ['Zoë 🐼', 'Al', 'émile', 'Bo'].map(name => ({ name })) }));
  const articles = db.query('article');
  for (const n of [1, 2, 3]) await articles.create({ data: { name: 'No. ' + n, body: { n }, price: n / 3, at: new Date(1e12 + n), live: n > 1, author: n, tags: [4, n] } });
  await db.transaction(() => articles.update({ where: { id: 1 }, data: { tags: { connect: [{ id: 2, position: { before: 1 } }, { id: 3, position: { start: true } }], disconnect: [4] } } }));
  await articles.update({ where: { id: 2 }, data: { author: 3, tags: [1, 2, 3] } });
  for (const relation of ['tags', 'author']) show('by author', await articles.findMany({ populate: [relation], orderBy: [{ author: { name: 'asc' } }, { id: 'desc' }] }));
  show('page', await articles.findPage({ where: { tags: { name: { $containsi: 'EMI' } } }, populate: { tags: { count: true } }, orderBy: 'id', page: 2, pageSize: 2 }));
  show('search', await articles.count({ _q: 'no. 2' }));
  await db.query('tag').delete({ where: { id: 2 } });
  await db.destroy();
  db = await open({ price: { type: 'float' }, summary: { type: 'text' } });
  show('again', await db.schema.syncSchema());
  for (const table of (await db.dialect.schemaInspector.getSchema()).tables) {
    for (const part of [...table.columns, ...table.indexes, ...table.foreignKeys].map(p => JSON.stringify(p)).sort()) console.log(table.name, part);
  }
  await db.destroy();
})();
