// What the programs of this folder share.
exports.url = 'mysql://' + process.env.ADDRESS;
exports.show = (title, value) => console.log(title, JSON.stringify(value, (_, v) => typeof v === 'bigint' ? `${v}n` : v));
exports.refused = (title, work) => work.then(
  () => { throw new Error(title + ' succeeded'); },
  error => exports.show(title, [error.name, (error.cause ?? error.parent ?? error).sqlMessage, error.fields]));
