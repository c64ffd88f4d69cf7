import assert from 'node:assert/strict';
import { accessible, client, open, phone, picture, shows, test } from './harness.ts';
import { configFile, configure, eventually, folder, on, run } from './lab.ts';
import { writeFileSync } from 'node:fs';

const blocks = `drover {
pool web {
real_server 192.0.2.11 80
real_server 192.0.2.12 80
}
site shop.example {
listen 127.0.0.1:8070
pool web
}
site blog.example {
listen 127.0.0.1:8070
status 500
}
}
`;

/** Starts a proxy on a node until the test ends, and keeps a site failing. */
async function proxy(node: string, file: string) {
  run(node, process.env.DROVER ?? '', 'proxy', '-f', file, '--name', 'main', '--state', `${folder}/proxy-${node}`);
  const get = (host: string, path: string) => on(node, `curl -gs -o /dev/null -H Host:${host}`, `http://127.0.0.1:8070${path}`);
  await eventually(() => get('shop.example', '/cart/%3Cb%3E?secret'));
  run(node, 'sh', '-c', 'while curl -s -H Host:blog.example "http://127.0.0.1:8070/feed?[1-12]"; do sleep 1; done');
}

test('the Sites screen shows proxies here and on real servers, and drains a server', async () => {
  writeFileSync(`${folder}/proxy.conf`, blocks);
  await configure('director1', (text) => text + blocks);
  await Promise.all([proxy('director1', configFile('director1')), proxy('rs3', `${folder}/proxy.conf`)]);

  const sites = (name: string) => on('director1', 'drover proxy sites', name);
  writeFileSync(
    `${folder}/new.conf`,
    (await on('director1', 'drover config get')).replace('site shop.example', '$& new.example'),
  );
  await on('director1', `drover config apply ${folder}/new.conf --confirm 10m`);
  assert.match(await sites('new.example'), /\n +shop.example .*BUSIEST PATHS\n.* \/cart\/<b>\n/s);
  await on('director1', 'drover config rollback');
  await assert.rejects(sites('new.example'), /there is no site/);

  const page = await open('overview', { role: 'operate' });
  await shows(page.locator('h1'), 'Most requests for the site blog.example fail');
  await page.getByRole('link', { name: 'Sites' }).click();
  await shows(page.getByRole('region', { name: 'Busiest paths' }), /blog.example\/feed (\d+) \1 .*shop.example\/cart\/<b> 1 0/);
  await shows(page.locator('main'), /Proxy main on rs3 .*blog.example/);
  await shows(page.locator('body'), 'rs3: Most requests for the site blog.example fail');

  const pool = page.getByRole('region', { name: 'Pool web' });
  await pool.getByRole('button', { name: 'Drain' }).first().click();
  await page.getByLabel('Reason').fill('new disk');
  await page.keyboard.press('Enter');
  await shows(pool, '192.0.2.11:80 drained new disk');
  await shows(page.locator('main'), 'by operator');
  await pool.getByRole('button', { name: 'Drain' }).click();
  assert.ok(await page.getByRole('dialog').getByRole('button', { name: 'Drain' }).isDisabled(), 'the last server has no guard');
  await page.keyboard.press('Escape');
  await accessible(page);
  await picture(page, 'proxy-light');
  await page.setViewportSize({ width: 1200, height: 800 });
  await eventually(async () => assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth)));
  await page.setViewportSize(phone);
  await picture(page, 'proxy-phone');
  await eventually(async () => assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth)));

  const data = { proxy: 'main', real_server: '192.0.2.11', clear: true };
  assert.equal((await (await client('read')).put('/console/proxy/override', { data })).status(), 403);

  // Without the director's stream, the console opens on this screen.
  const alone = await open('', {
    colorScheme: 'dark',
    locale: 'zh-CN',
    prepare: (page) => page.route('**/v1/**', (route) => route.abort()),
  });
  await shows(alone.locator('.verdict:has(h1)'), /站点 blog.example 的大部分请求失败.*本机没有调度器响应/);
  await alone.getByRole('button', { name: '启用' }).click();
  await alone.keyboard.press('Enter');
  await shows(alone.locator('main'), '2 台中 2 台可用');
  await picture(alone, 'proxy-dark-zh');
});

test('the Doctor screen names a cause, with its evidence and a command', async () => {
  const page = await open('doctor', { role: 'operate', permissions: ['clipboard-read', 'clipboard-write'] });
  // The agent would repair a missing VIP at once, so the report is the director's with one more finding.
  const finding = {
    code: 'server_lacks_vip',
    level: 'critical',
    what: 'rs2 lacks the VIP 192.0.2.100',
    why: 'it drops what the director forwards',
    advice: 'add the VIP on rs2',
    evidence: 'it answers at its own address, and not at the VIP',
    command: 'ip address add 192.0.2.100/32 dev lo',
    machine: 'rs2',
    zh: {
      what: 'rs2 上没有 VIP 192.0.2.100',
      why: '它丢弃了调度器转发的包',
      advice: '请在 rs2 上添加 VIP',
      evidence: '访问 VIP 时没有应答',
    },
  };
  await page.route('**/v1/doctor', async (route) => {
    const report = await (await route.fetch()).json();
    const not_examined = [{ text: 'UDP services', zh: 'UDP 服务' }, ...report.not_examined];
    await route.fulfill({ json: { ...report, findings: [finding, ...report.findings], not_examined } });
  });
  await page.getByRole('button', { name: 'Run the doctor' }).click();
  await shows(page.locator('.verdict:has(h1)'), /The doctor has found \d+ problems? .*2 services/);
  await shows(
    page.locator('main'),
    /Evidence it answers at .*Cause it drops .*On rs2 ip address add .*Not examined UDP services/,
  );
  await page.getByRole('button', { name: 'Copy' }).first().click();
  await eventually(async () => assert.equal(await page.evaluate(() => navigator.clipboard.readText()), finding.command));
  await accessible(page);
  await picture(page, 'doctor-findings-light');
  await page.getByRole('button', { name: 'Dark' }).click();
  await page.getByRole('button', { name: '中文' }).click();
  await shows(page.locator('main'), /依据 访问 VIP 时没有应答.*UDP 服务/);
  await page.setViewportSize(phone);
  await picture(page, 'doctor-findings-phone-dark-zh');
});

test('a proxy that has seen no client says so', async () => {
  await configure('director1', (text) => text + blocks);
  run('director1', process.env.DROVER ?? '', 'proxy', '-f', configFile('director1'), '--state', `${folder}/proxy-idle`);

  const page = await open('sites');
  await shows(page.locator('.verdict'), /No problem found in 1 proxy.*No client was seen lately/);
  await picture(page, 'sites-idle');

  await on('director1', 'curl -s -o /dev/null -H Host:shop.example http://127.0.0.1:8070/');
  await shows(page.locator('.verdict'), /status of 5xx\.$/);
});
