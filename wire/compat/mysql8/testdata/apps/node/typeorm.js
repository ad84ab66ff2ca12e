// TypeORM's synchronization, repositories, query builder, locks and schema changes.
const assert = require('assert');
const { DataSource, EntitySchema, ILike } = require('typeorm');
const { url, show, refused } = require('./show');

const id = { type: Number, primary: true, generated: true };
const entities = [
  { name: 'shop', columns: { id, name: { type: String, length: 20, unique: true, comment: 'shown' }, place: { type: 'point', srid: 4326, nullable: true } },
    relations: { items: { type: 'one-to-many', target: 'item', inverseSide: 'shop', cascade: true } } },
  { name: 'item', indices: [{ columns: ['title'], fulltext: true }],
    columns: {
      id, title: { type: String }, price: { type: 'decimal', precision: 8, scale: 2, default: 0 }, facts: { type: 'json', nullable: true }, sold: { type: Boolean, default: false },
      sizes: { type: 'set', enum: ['s', 'm'], default: ['s'] }, gross: { type: 'double', asExpression: 'price * 1.2', generatedType: 'STORED' }, version: { type: Number, version: true },
      changed: { type: Date, updateDate: true, select: false }, gone: { type: Date, deleteDate: true, nullable: true } },
    relations: { shop: { type: 'many-to-one', target: 'shop', onDelete: 'CASCADE' }, sellers: { type: 'many-to-many', target: 'shop', joinTable: true } } },
  { name: 'stock', type: 'view', expression: 'SELECT shopId, COUNT(*) n FROM item GROUP BY shopId', columns: { shopId: { type: Number }, n: { type: Number } } },
].map(options => new EntitySchema(options));

(async () => {
  const db = await new DataSource({ type: 'mysql', url, entities, synchronize: true }).initialize();
  const pending = async () => (await db.driver.createSchemaBuilder().log()).upQueries.map(q => q.query);
  assert.deepEqual(await pending(), []);
  const shops = db.getRepository('shop'), items = db.getRepository('item'), query = () => items.createQueryBuilder('i').orderBy('i.id');
  for (const name of ['Café 🐼', 'Market']) await shops.save({ name, place: 'POINT(50 8)', items: ['green tea', 'black tea', 'rice'].map((title, n) => ({ title, price: n * 1.5, facts: { n } })) });
  await items.save({ id: 1, sellers: [{ id: 1 }, { id: 2 }] });
  await items.upsert([{ id: 2, title: 'white tea' }, { id: 9, title: 'salt' }], ['id']);
  await items.increment({ id: 3 }, 'price', 2);
  await items.softDelete(4);
  show('page', await items.findAndCount({ relations: { shop: true, sellers: true }, where: { shop: { name: ILike('cafe%') } }, order: { price: 'DESC' }, take: 2 }));
  show('match', await query().where('MATCH (title) AGAINST (:words IN BOOLEAN MODE)', { words: '+tea -black' }).maxExecutionTime(60000).getMany());
  show('with', await query().addCommonTableExpression('SELECT AVG(price) FROM item', 'mean', { columnNames: ['p'] }).where('price > (SELECT p FROM mean)').getCount());
  show('view', [await db.getRepository('stock').find({ order: { shopId: 'ASC' } }), await items.average('price'), await items.existsBy({ id: 4 })]);
  await db.transaction('SERIALIZABLE', async first => {
    await first.findOne('item', { where: { id: 1 }, lock: { mode: 'pessimistic_read' } });
    const lock = onLocked => db.transaction(second => second.find('item', { order: { id: 'ASC' }, take: 1, lock: { mode: 'pessimistic_write', onLocked } }));
    show('skip', await lock('skip_locked'));
    await refused('nowait', lock('nowait'));
  });
  await refused('long', shops.insert({ name: 'x'.repeat(21) }));
  await refused('missing', items.insert({ price: 1 }));
  const runner = db.createQueryRunner();
  await runner.renameColumn('item', 'shopId', 'owner');
  await runner.renameTable('shop', 'store');
  show('pending', await pending());
  await runner.executeMemoryDownSql();
  show('undone', await pending());
  await db.destroy();
})();
