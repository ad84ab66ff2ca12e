// Runs typical TypeORM calls against a MySQL server on a Unix socket: creates, reads and changes its schema, and prints its statements and the results.
require('reflect-metadata');
const { DataSource, EntitySchema, Table, TableColumn, TableIndex, TableForeignKey } = require('typeorm');
const say = t => console.log(t.replace(/#sql-\w+/g, '#sql-N')); // mask the generated names of temporary DDL tables
const show = (l, v) => say(l + ': ' + JSON.stringify(v));
const Author = new EntitySchema({ name: 'Author', tableName: 'authors', columns: {
  id: { type: 'int', primary: true, generated: true, unsigned: true },
  name: { type: 'varchar', length: 80, charset: 'utf8', collation: 'utf8_general_ci', comment: "the 'name'" },
  mail: { type: 'varchar', length: 120, unique: true, nullable: true },
  born: { type: 'date', nullable: true }, score: { type: 'decimal', precision: 10, scale: 3, default: 0 },
  kind: { type: 'enum', enum: ['a', 'b', "it's"], default: 'a' }, flags: { type: 'set', enum: ['x', 'y', 'z'], nullable: true },
  created: { type: 'timestamp', default: () => 'CURRENT_TIMESTAMP', onUpdate: 'CURRENT_TIMESTAMP' },
  data: { type: 'longblob', nullable: true }, note: { type: 'text', nullable: true }, big: { type: 'bigint', default: '9007199254740993' },
  small: { type: 'tinyint', width: 1, default: 1 }, real: { type: 'double', nullable: true }, f: { type: 'float', precision: 7, scale: 2, nullable: true }, y: { type: 'year', nullable: true },
  json: { type: 'simple-json', nullable: true }, zf: { type: 'int', zerofill: true, width: 6, default: 42 }, bits: { type: 'bit', nullable: true }
}, indices: [{ name: 'by_name', columns: ['name', 'born'] }, { name: 'ft', columns: ['kind'] }],
relations: { books: { type: 'one-to-many', target: 'Book', inverseSide: 'author' } } });
const Book = new EntitySchema({ name: 'Book', tableName: 'books', columns: {
  id: { type: 'int', primary: true, generated: true }, title: { type: 'varchar', length: 200 }, price: { type: 'decimal', precision: 8, scale: 2 },
  at: { type: 'datetime', nullable: true }, t: { type: 'time', nullable: true }, version: { type: 'int', version: true },
  removed: { type: 'datetime', precision: null, deleteDate: true, nullable: true } },
relations: { author: { type: 'many-to-one', target: 'Author', joinColumn: { name: 'author_id' }, onDelete: 'CASCADE', inverseSide: 'books', nullable: false },
  tags: { type: 'many-to-many', target: 'Tag', joinTable: true, cascade: true } } });
const Tag = new EntitySchema({ name: 'Tag', tableName: 'tags', columns: { id: { type: 'varchar', length: 36, primary: true, generated: 'uuid' }, word: { type: 'varchar', length: 50, unique: true } } });
const mk = (o) => new DataSource({ type: 'mysql', socketPath: process.argv[2], username: 'root', database: 'app', entities: [Author, Book, Tag], timezone: 'Z', dateStrings: false, supportBigNumbers: true, ...o });
(async () => {
  const root = require('mysql2').createConnection({ socketPath: process.argv[2], user: 'root' });
  await root.promise().query('CREATE DATABASE app CHARACTER SET utf8'); root.end();
  const ds = await mk({ logger: { logQuery(q, p) { say('Q ' + q.replace(/\s+/g, ' ')); }, logQueryError(e, q) { say('E ' + (e.message || e) + ' ' + q); }, logSchemaBuild: say, logMigration: say, log() {}, logQuerySlow() {} } }).initialize();
  await ds.synchronize();
  const plan = await ds.driver.createSchemaBuilder().log();
  show('second plan', plan.upQueries.map(q => q.query));
  const r = ds.createQueryRunner();
  for (const t of await r.getTables(['app.authors', 'books', 'tags', 'books_tags_tags'])) show('table', t);
  const A = ds.getRepository('Author'), B = ds.getRepository('Book'), T = ds.getRepository('Tag');
  const D = s => new Date(s);
  const [a, b] = await A.save([{ name: 'Zoë ☃ Ünï', mail: 'z@x', born: '1970-02-03', score: '12.345', kind: "it's", flags: ['x', 'z'], data: Buffer.from([0, 1, 39, 92, 255]), note: 'a\'b"c\\d\ne', real: 1e-7, f: 3.14, y: 1999, json: { a: [1, null] }, created: D('2020-01-02T03:04:05Z'), bits: Buffer.from([1]) }, { name: 'Bob', created: D('2021-01-02T03:04:05Z') }]);
  show('generated', [a.id, b.id, a.big]);
  await B.save([{ title: 'One', price: '9.99', at: D('2020-05-06T07:08:09Z'), t: '838:59:59', author: a, tags: [{ id: '00000000-0000-0000-0000-000000000001', word: 'red' }] }, { title: 'Two', price: '19.90', author: a, tags: [{ id: '00000000-0000-0000-0000-000000000002', word: 'blue' }] }, { title: 'Three', price: '0.10', author: b }]);
  show('find', await A.find({ relations: { books: { tags: true } }, order: { id: 'ASC', books: { id: 'ASC' } } }));
  show('page', await A.findAndCount({ relations: { books: true }, order: { name: 'DESC' }, skip: 0, take: 1 }));
  show('group', await B.createQueryBuilder('b').leftJoin('b.author', 'a').select('a.name', 'name').addSelect('SUM(b.price)', 'sum').addSelect('COUNT(*)', 'n').groupBy('a.id').having('COUNT(*) > :n', { n: 0 }).orderBy('sum', 'DESC').getRawMany());
  show('sub', await B.createQueryBuilder('b').where(q => 'b.author_id IN ' + q.subQuery().select('a.id').from('Author', 'a').where('a.name LIKE :x').getQuery()).setParameter('x', '%ü%').getMany());
  await B.softDelete({ title: 'Two' }); show('count', [await B.count(), await B.count({ withDeleted: true })]);
  await B.increment({ title: 'One' }, 'price', 1.5);
  await T.upsert({ id: '00000000-0000-0000-0000-000000000001', word: 'crimson' }, ['id']); show('tags', await T.find({ order: { id: 'ASC' } }));
  for (const f of [() => T.insert({ id: '1', word: 'blue' }), () => B.insert({ title: 'x', price: 1, author: { id: 99 } }), () => ds.query('select nope from authors'), () => A.insert({ name: 'x'.repeat(100), kind: 'q' })])
    await f().then(x => show('ok', x.raw), e => show('error', [e.code, e.errno, e.sqlState, e.sqlMessage]));
  await ds.transaction('SERIALIZABLE', async m => { await m.getRepository('Tag').delete({ word: 'blue' }); await m.transaction(async n => { await n.query("insert into tags values('9','nine')"); }); throw new Error('back'); }).catch(e => show('tx', e.message));
  show('tags', await T.count());
  await r.createTable(new Table({ name: 'm1', comment: 'made', columns: [{ name: 'id', type: 'int', isPrimary: true, isGenerated: true, generationStrategy: 'increment' }, { name: 'a', type: 'varchar', length: '20', default: "'x'" }, { name: 'b', type: 'int', isNullable: true }], indices: [{ columnNames: ['a'] }], uniques: [{ columnNames: ['b'] }] }), true);
  await r.addColumn('m1', new TableColumn({ name: 'c', type: 'int', isNullable: true }));
  await r.createForeignKey('m1', new TableForeignKey({ columnNames: ['c'], referencedTableName: 'books', referencedColumnNames: ['id'], onDelete: 'SET NULL' }));
  await r.changeColumn('m1', 'a', new TableColumn({ name: 'aa', type: 'varchar', length: '40', isNullable: true, comment: 'changed' }));
  await r.renameColumn('m1', 'b', 'bb'); await r.renameTable('m1', 'm2'); await r.changeColumn('m2', 'c', new TableColumn({ name: 'c', type: 'bigint', isNullable: true })).catch(e => show('error', e.message));
  show('m2', await r.getTable('m2')); show('create', await ds.query('show create table m2'));
  await ds.query('create view cheap as select title, price from books where price < 10'); show('views', await r.getViews(['cheap']).catch(e => e.message));
  await r.dropColumn('m2', 'bb'); await r.dropForeignKey('m2', (await r.getTable('m2')).foreignKeys[0]).catch(e => show('e', e.message)); await r.dropTable('m2');
  await r.clearTable('tags').catch(e => show('error', e.message));
  await ds.dropDatabase(); show('left', await ds.query('show tables')); await ds.destroy();
})().catch(e => { console.log('FAILED', e); process.exit(1); });
