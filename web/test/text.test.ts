import assert from 'node:assert/strict';
import { go, open, password, shows, test, users } from './harness.ts';
import { atEnd, configure, on, replyWith, stop } from './lab.ts';

/** Markup that would become an element. It has no spaces or quotes, so it is also one word in a configuration. */
const planted = (where: string) => `<img/src=x/${where}>`;

test('markup in a reply, a name, a log line and a user agent stays text', async () => {
  await stop('rs2');
  // A Redis check quotes the server's error.
  await configure('director1', (text) =>
    text
      .replace('router_id director1', `router_id ${planted('name')}`)
      .replace(/(real_server 192.0.2.12 80 {)[^]*?\n {8}}/, '$1\nREDIS_CHECK {\nretry 0\n}'),
  );
  atEnd(() => on('director1', 'drover server enable 192.0.2.13'));
  await on('director1', 'drover server disable 192.0.2.13 --reason', planted('log'));

  const page = await open('overview');
  await shows(page.locator('h1'), 'connection refused');
  await replyWith('rs2', `-ERR ${planted('reply')}\r\n`); // the page must follow a cause that changes
  const visitor = await open('overview', { role: null, userAgent: planted('agent') });
  assert.ok((await visitor.request.post('/console/login', { data: { user: users.administer, password } })).ok());

  const expected = {
    overview: ['name', 'reply'],
    services: ['name', 'reply', 'log'],
    'service?key=tcp/192.0.2.100:80': ['name', 'reply', 'log'],
    servers: ['reply', 'log'],
    failover: ['name'],
    'events?show=log': ['log'],
    'events?tab=audit': ['log'],
    access: ['agent'],
    config: [],
    [`service?key=${encodeURIComponent(planted('address'))}`]: ['address'],
  };
  for (const [screen, places] of Object.entries(expected)) {
    await go(page, screen);
    for (const place of places) await shows(page.locator('.content'), planted(place));
    assert.equal(await page.locator('img').count(), 0, screen);
  }
  await go(page, 'events?tab=audit');
  await page.getByRole('button', { name: 'Logins and accounts' }).click();
  await shows(page.locator('.audit'), 'logged in');
  assert.equal(await page.locator('img').count(), 0);
});
