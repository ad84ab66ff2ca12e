// Starts Ghost, which installs its schema, and works with posts and members through its API.
const assert = require('assert'), fs = require('fs');
const { show } = require('./show');

const home = process.env.PEER + '/package', site = 'http://127.0.0.1:2368';
fs.symlinkSync(home, 'current');
fs.cpSync(home + '/content', 'content', { recursive: true });
fs.writeFileSync('config.production.json', JSON.stringify({
  url: site, paths: { contentPath: process.cwd() + '/content' }, logging: { transports: ['stdout'] }, mail: { transport: 'stub' },
  privacy: { useTinfoil: true }, security: { staffDeviceVerification: false },
  database: { client: 'mysql', connection: { host: '127.0.0.1', port: +process.env.PORT, user: 'app', password: 'secret', database: 'app' } },
}));
const server = require('child_process').spawn('node', ['current/index.js'], { env: { ...process.env, NODE_ENV: 'production' }, stdio: [0, 2, 2] });
process.on('exit', () => server.kill('SIGKILL'));
server.on('exit', () => process.exit(1));

const headers = { origin: site, 'content-type': 'application/json', connection: 'close' };
async function api(path, body, method = body ? 'POST' : 'GET') {
  const response = await fetch(`${site}/ghost/api/admin/${path}`, { method, headers, body: JSON.stringify(body) }), text = await response.text();
  assert(response.ok, path + text);
  if (path === 'session/') headers.cookie = response.headers.get('set-cookie').split(';')[0];
  return text.startsWith('{') && JSON.parse(text);
}

(async () => {
  while (!await api('site/').catch(() => false)) await new Promise(resolve => setTimeout(resolve, 1000));
  const email = 'ann@example.com', password = 'bamboo-in-the-snow';
  await api('authentication/setup/', { setup: [{ name: 'Ann', email, password, blogTitle: 'Zoo' }] });
  await api('session/', { username: email, password });
  for (const n of [1, 2, 3]) {
    const [post] = (await api('posts/', { posts: [{ title: `Bears 🐼 ${n}`, slug: 'bears', tags: ['all', 'tag' + n % 2], published_at: new Date(n * 5e11) }] })).posts;
    await api(`posts/${post.id}/`, { posts: [{ status: 'published', updated_at: post.updated_at }] }, n < 3 ? 'PUT' : 'DELETE');
    await api('members/', { members: [{ email: `m${n}@example.com`, name: 'Zoë ' + n, labels: ['group' + n % 2] }] });
  }
  show('posts', (await api('posts/?filter=tag:all%2Btag:-tag0')).posts.map(p => [p.title, p.count]));
  show('tags', (await api('tags/?include=count.posts&order=name%20asc')).tags.map(t => [t.name, t.count]));
  show('members', (await api('members/?search=zoe&filter=label:group1&order=name%20asc')).members.map(m => m.name));
  show('events', (await api('members/events/')).events.map(e => e.type).sort());
  for (const name of ['member_count', 'mrr', 'subscriptions', 'referrers', 'top-posts']) show(name, (await api(`stats/${name}/`)).meta);
  for (const path of ['/', '/bears/', '/tag/tag1/', '/rss/']) show(path, (await (await fetch(site + path)).text()).includes('Bears 🐼 1'));
  process.exit();
})();
