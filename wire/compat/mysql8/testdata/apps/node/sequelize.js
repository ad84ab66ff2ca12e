// Sequelize's models, associations, errors and query interface. It sends its writes as prepared statements.
const { Sequelize, DataTypes: T, Op, fn, col } = require('sequelize');
const { url, show, refused } = require('./show');

(async () => {
  const db = new Sequelize(url, { logging: false, define: { timestamps: false } }), schema = db.getQueryInterface();
  const Band = db.define('band', { name: { type: T.STRING(20), unique: true }, facts: T.JSON, home: T.GEOMETRY('POINT'), code: T.UUID });
  const Song = db.define('song', { title: T.TEXT, seconds: T.INTEGER.UNSIGNED, rating: T.FLOAT, at: T.DATE(3), day: T.DATEONLY, mood: T.ENUM('sad', 'glad'), cover: T.BLOB },
    { version: true, indexes: [{ type: 'FULLTEXT', fields: ['title'] }, { fields: [{ name: 'seconds', order: 'DESC' }, { name: 'title', length: 9 }] }] });
  Band.hasMany(Song, { onDelete: 'CASCADE' });
  Band.belongsToMany(Band, { as: 'friends', through: 'friendships' });
  await db.sync({ force: true });
  for (const [b, name] of ['Björk 🐼', 'Owls'].entries()) {
    const band = await Band.create({ name, facts: { size: b + 1, from: { city: name }, live: !b }, home: { type: 'Point', coordinates: [b, 2.5] } });
    for (const n of [1, 2, 3]) await band.createSong({ title: 'Song ' + n, seconds: n * 70 + b, rating: n / 10, at: new Date(1e12 + n), day: '2020-02-29', mood: 'sad', cover: Buffer.of(n, 255) });
    await band.addFriend(1);
  }
  show('upsert', [(await Band.upsert({ name: 'OWLS' }))[1], (await Band.findOrCreate({ where: { name: 'Cats' } }))[1]]);
  await Song.bulkCreate([{ id: 1, mood: 'glad' }, { id: 9 }], { updateOnDuplicate: ['mood'] });
  await Song.increment('seconds', { where: { title: { [Op.regexp]: '\\s[12]$' } } });
  show('json', await Band.findAll({ where: { facts: { size: { [Op.lt]: 2 }, live: true, 'from.city': { [Op.like]: 'Bj%' } } }, include: 'friends' }));
  show('page', await Band.findAndCountAll({ include: { model: Song, where: { mood: 'glad' } }, distinct: true, order: ['id'], limit: 2 }));
  show('each', await Band.findAll({ attributes: ['id'], include: { model: Song, limit: 1, order: [['seconds', 'DESC']] }, order: ['id'] }));
  show('group', await Band.findAll({ attributes: ['name', [fn('avg', col('seconds')), 'mean']], include: { model: Song, attributes: [] }, group: 'band.id', order: ['name'] }));
  await db.transaction(async transaction => (await Song.findByPk(2, { transaction, lock: true })).update({ rating: 4.5 }, { transaction }));
  await schema.addConstraint('songs', { type: 'check', fields: ['seconds'], where: { seconds: { [Op.lt]: 999 } } });
  for (const row of [{ seconds: -1 }, { seconds: 999 }, { mood: 'mad' }, { bandId: 99 }]) await refused('song', Song.create(row));
  for (const name of ['öwls', 'x'.repeat(21)]) await refused('band', Band.create({ name }));
  await db.sync({ alter: true });
  await schema.renameColumn('songs', 'day', 'released');
  show('columns', await schema.describeTable('songs'));
  show('indexes', (await schema.showIndex('songs')).map(i => [i.name, i.type, i.fields]));
  show('references', await schema.getForeignKeyReferencesForTable('songs'));
  await Band.destroy({ where: { id: 2 } });
  await db.close();
})();
