// MikroORM's schema generator, unit of work, loading strategies and locks.
const assert = require('assert');
const { MikroORM, EntitySchema, LockMode } = require('@mikro-orm/mysql');
const { url, show, refused } = require('./show');

function open(more) {
  const id = { type: 'number', primary: true };
  const Author = new EntitySchema({ name: 'Author', properties: {
    id, name: { type: 'string', unique: true }, facts: { type: 'json', nullable: true }, books: { kind: '1:m', entity: () => Book, mappedBy: 'author', orderBy: { id: 'asc' } } } });
  const Book = new EntitySchema({ name: 'Book', checks: [{ name: 'priced', expression: '`price` >= 0' }], indexes: [{ properties: ['title'], type: 'fulltext' }], properties: {
    id, title: { type: 'string' }, price: { type: 'decimal', precision: 6, scale: 2 }, state: { enum: true, items: ['new', 'used'], default: 'new' }, version: { type: 'number', version: true },
    made: { type: 'Date', length: 3, defaultRaw: 'current_timestamp(3)', hidden: true }, twice: { type: 'double', nullable: true, generated: '(`price` * 2) stored' },
    author: { kind: 'm:1', entity: () => Author, deleteRule: 'cascade' }, fans: { kind: 'm:n', entity: () => Author }, ...more } });
  return MikroORM.init({ clientUrl: url, entities: [Author, Book] }).then(orm => ({ orm, Author, Book }));
}

(async () => {
  const { orm, Author, Book } = await open({ note: { type: 'text', nullable: true } }), em = orm.em.fork();
  await orm.schema.update();
  assert.equal(await orm.schema.getUpdateSchemaSQL(), '');
  for (const name of ['Zoë 🐼', 'Al']) em.create(Author, { name, facts: { size: name.length, tags: [{ name }] }, books: ['bamboo', 'snow', 'rivers'].map((title, price) => ({ title, price })) });
  await em.flush();
  for (const book of await em.findAll(Book, { populate: ['fans'] })) em.assign(book, { price: String(book.id * 1.25), fans: [book.id % 2 + 1] });
  await em.flush();
  show('upsert', await em.fork().upsertMany(Author, [{ name: 'Al', facts: { size: 9 } }, { name: 'Cy', facts: null }]));
  for (const strategy of ['joined', 'select-in']) {
    show(strategy, await em.fork().findAndCount(Author, { books: { price: { $gt: 2 } } }, { populate: ['books.fans'], strategy, orderBy: { name: 'asc' }, limit: 1 }));
  }
  for (const where of [{ facts: { size: { $gt: 6 } } }, { books: { $none: {} } }, { name: /^z/i }]) show('count', await em.count(Author, where));
  show('match', await em.count(Book, { title: { $fulltext: 'bamboo' } }));
  show('cursor', (await em.fork().findByCursor(Book, { first: 2, after: { id: 5 }, orderBy: { id: 'desc' } })).items);
  await em.fork().transactional(async tx => tx.remove(await tx.findOne(Book, 1, { lockMode: LockMode.PESSIMISTIC_PARTIAL_WRITE })));
  await refused('check', em.nativeUpdate(Book, 2, { price: -1 }));
  await refused('unique', em.insert(Author, { name: 'AL' }));
  await orm.close();
  const next = (await open({ remark: { type: 'text', nullable: true }, pages: { type: 'smallint', default: 1, index: true } })).orm;
  show('changes', await next.schema.getUpdateSchemaSQL());
  await next.schema.update();
  assert.equal(await next.schema.getUpdateSchemaSQL(), '');
  await next.close();
})();
