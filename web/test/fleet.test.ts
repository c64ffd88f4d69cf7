// BGP, registries and the DNS zone. test/fleet has the real routers and registries; here a list is a file.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import type { Schemas } from '../src/lib/api.ts';
import { accessible, client, desktop, go, open, phone, picture, shows, test } from './harness.ts';
import { atEnd, configFile, configure, directors, eventually, folder, on, run, status } from './lab.ts';

const markup = '<img/src=x>';
const service = (vip: string, servers: string) =>
  `virtual_server ${vip} 80 {\nprotocol TCP\nlb_algo mh\nlb_kind DR\n${servers}}\n`;
const region = (page: Page, name: string) => page.getByRole('region', { name, exact: true });

/** Checks a screen on a phone, and leaves pictures. With DROVER_PICTURES set, it does so in Chinese too. */
async function look(page: Page, name: string) {
  assert.equal(await page.locator('img').count(), 0, 'foreign text has become an element');
  for (const [language, next] of process.env.DROVER_PICTURES
    ? [
        ['', '中文'],
        ['-zh', 'English'],
      ]
    : [['']]) {
    await page.setViewportSize(phone);
    await page.evaluate(() => new Promise(requestAnimationFrame));
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is too wide`);
    await picture(page, `${name}${language}-phone`);
    await page.setViewportSize(desktop);
    await picture(page, name + language);
    if (next) await page.getByRole('button', { name: next }).click();
  }
}

test('a director shows why it announces nothing, and an operator drains and resumes it', async () => {
  const bgp = 'drover {\nbgp {\nlocal_as 64497\nneighbor 192.0.2.11 {\nremote_as 64496\n}\n}\n}\n'; // rs1 is no router
  const vip = service('198.51.100.100', 'real_server 192.0.2.11 80 {\n}\n');
  await Promise.all(directors.map((node) => configure(node, (text) => text + bgp + vip)));
  atEnd(() => on('director2', 'drover bgp resume'));
  atEnd(() => on('director1', 'drover bgp resume'));
  await (await client('administer', 'director2')).post('/v1/bgp/drain', { data: { force: true } });
  assert.equal((await (await client('read')).post('/v1/bgp/drain', { data: { force: true } })).status(), 403);

  const page = await open('failover', { role: 'operate' });
  await shows(region(page, 'Who announces the VIPs'), 'director1 no routes 0 director2 drained 0');
  await shows(region(page, 'Routes of director1'), '198.51.100.100 not announced: no BGP session is up');
  await shows(region(page, 'BGP sessions'), /192.0.2.11 down: .*64496/);

  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  await shows(page.locator('main'), 'Another director has its connections');
  await press('Drain…');
  await page.getByLabel('Reason').fill(markup);
  await press('Drain');
  await shows(page.locator('main'), new RegExp(`Drained by operator at \\d\\d:\\d\\d. ${markup}`));
  await page.locator('dialog').waitFor({ state: 'detached' });
  await look(page, 'bgp-drained');
  await press('Resume…');
  await press('Resume');
  await shows(region(page, 'Who announces the VIPs'), 'director1 no routes');
  assert.equal((await status('director1')).bgp?.drain, undefined);
});

/** Freezes the stream at its snapshot, and turns that into one of a site without VRRP, where two directors announce the VIP. */
const allActive = (page: Page) =>
  page.addInitScript(() => {
    window.EventSource = class extends EventSource {
      constructor(url: string | URL) {
        super(url);
        this.addEventListener('snapshot', (event) => {
          event.stopImmediatePropagation();
          this.close();
          const { status } = JSON.parse(event.data).view as { status: Schemas['Snapshot'] };
          const [vip, since] = ['192.0.2.100', status.at];
          const neighbors = [{ address: '192.0.2.254', remote_as: 64496, up: true, since, routes: 1, falls: 0, bfd: 'router' }];
          const view = { ...JSON.parse(event.data).view, status, other_events: [], includes: ['192.0.2.2'] };
          status.bgp = { local_as: 64497, neighbors, routes: [{ vip, announced: true, since, falls: 0 }] };
          status.directors = status.directors?.map((peer) => ({ ...peer, vrrp: undefined, bgp: { announced: [vip] } }));
          status.vrrp = undefined;
          window.deliver = (patch) => this.dispatchEvent(new MessageEvent('update', { data: `{"patch": ${patch}}` }));
          this.dispatchEvent(new MessageEvent('update', { data: JSON.stringify({ view }) }));
          setInterval(() => deliver('{}'), 500);
        });
      }
    };
  });

test('with all directors active none is idle, and the rates say whose they are', async () => {
  const page = await open('overview', { prepare: allActive });
  await shows(page.locator('.verdict'), /Both services are up.*director1 and director2 announce VIPs by BGP/);
  assert.equal(await page.locator('.topo .node').count(), 2);
  assert.equal(await page.locator('.topo .node.by').count(), 0);
  assert.doesNotMatch(await page.locator('.verdict, .topo').allTextContents().then(String), /MASTER|BACKUP/);
  assert.doesNotMatch(await page.locator('main').innerText(), /The rates are those of/);
  assert.equal(await page.getByRole('link', { name: 'DNS', exact: true }).count(), 0);
  await look(page, 'bgp-overview');

  await page.getByRole('link', { name: 'Directors', exact: true }).click();
  await shows(page.locator('main'), /director1 active 1 director2 active 1.*announced director2.*established.*No VIP would lose/);
  assert.doesNotMatch(await page.locator('body').innerText(), /MASTER|BACKUP|failover/i);
  await accessible(page);
  await look(page, 'bgp-directors');

  await page.evaluate(() => deliver('{"status": {"directors": {"0": {"bgp": {"announced": null, "drained": true}}}}}'));
  await page.getByRole('button', { name: 'Drain…' }).click();
  await shows(page.locator('dialog'), /No other director announces 192.0.2.100.*type director1 drover bgp drain --force Cancel/);
  assert.ok(await page.getByRole('button', { name: 'Drain', exact: true }).isDisabled());
  await picture(page, 'bgp-last-director');
  await page.keyboard.press('Escape');

  // Without a machines block, the other director is only a peer of connection sync.
  await page.evaluate(() => deliver('{"includes": null, "status": {"directors": null}}'));
  await shows(page.locator('main'), /192.0.2.2 not known –.*can’t see whether another director announces/);
  await go(page, 'overview');
  await shows(page.locator('main'), 'The rates are those of director1 only');
  assert.equal(await page.locator('.topo .node:not(.by)').count(), 2);
  await look(page, 'bgp-overview-alone');
});

test('a list of 5,000 servers stays readable, with its refused and held ones', async () => {
  const file = `${folder}/found.json`;
  const strangers = Array.from({ length: 5000 }, (_, i) => `203.0.113.1:${i + 1}`);
  const list = (targets: string[]) => writeFileSync(file, JSON.stringify([{ targets }]));
  list(['192.0.2.11:80', '192.0.2.12:80', ...strangers, markup]);
  const typed = Array.from({ length: 60 }, (_, i) => `real_server 192.0.2.${150 + i} 80 {\n}\n`).join('');
  const discover = `drover {\ndiscover web {\nservice 198.51.100.101 80\nnetwork 192.0.2.0/24\nfile ${file}
    real_server {\nTCP_CHECK {\n}\n}\n}\n}\n`;
  await configure('director1', (text) => text + service('198.51.100.101', typed) + discover);

  const page = await open('service?key=tcp/198.51.100.101:80', { role: 'read' });
  await shows(page.locator('main'), '50 of 62');
  await page.getByRole('searchbox').fill('192.0.2.12:80');
  await shows(page.locator('tbody'), /^192.0.2.12:80 up passed/);
  await picture(page, 'service-large');

  await go(page, 'servers?tab=found');
  const found = region(page, 'discover web');
  await shows(found, /source: file 2 accepted · 0 held · 5,000 refused.*50 of 5,002/);
  await shows(found.locator('tbody tr').first(), /^203.0.113.1:1 .*refused: its address is in no network/);
  await found.getByText('1 record skipped').click();
  await shows(found, markup);
  await look(page, 'found-large');

  list(strangers);
  await shows(found, '0 accepted · 2 held');
  rmSync(file);
  await found.getByRole('searchbox').fill('192.0.2.12');
  await shows(found, /Not updated since \d\d:\d\d: .*1 of 1.*192.0.2.12:80 .*held: withdrawn at/);
  await look(page, 'found-held');
});

test('a proxy’s pool shows its list', async () => {
  const file = `${folder}/pool.json`;
  writeFileSync(file, JSON.stringify([{ targets: ['192.0.2.11:80', '203.0.113.1:80'] }]));
  const pool = `pool app {\ndiscover {\nnetwork 192.0.2.0/24\nfile ${file}\nreal_server {\nTCP_CHECK {\n}\n}\n}\n}`;
  await configure('director1', (text) => `${text}drover {\n${pool}\nsite app.example {\nlisten 127.0.0.1:8071\npool app\n}\n}\n`);
  run('director1', process.env.DROVER ?? '', 'proxy', '-f', configFile('director1'), '--state', `${folder}/proxy-found`);
  await eventually(() => on('director1', 'drover proxy sites'));

  const page = await open('sites', { role: 'read' });
  await shows(region(page, 'discover app'), /1 accepted · 0 held · 1 refused.*203.0.113.1:80 .*refused: its address/);
  await look(page, 'found-proxy');
});

test('the DNS screen shows the sites, and what each name is answered with', async () => {
  const site = (name: string, address: string, port: number) =>
    `site ${name} {\naddress ${address}\nTCP_CHECK {\nconnect_port ${port}\nretry 0\n}\n}\n`;
  const zone = `drover {\ndns_zone sites.example.com {\nlisten 192.0.2.1\nnameserver ns1.example.com
    ${site('east', '192.0.2.11', 81)}${site('west', '192.0.2.12', 80)}
    name shop {\npolicy failover\nsite east\nsite west\n}\nname old {\nsite east\n}\n}\n}\n`;
  await configure('director1', (text) => text + zone);

  const page = await open('overview', { role: 'read' });
  await page.getByRole('link', { name: 'DNS', exact: true }).click();
  await shows(region(page, 'Sites'), /east 192.0.2.11 down: .*connection refused.*west 192.0.2.12 up/);
  await shows(region(page, 'Names'), /shop.sites.example.com first healthy site east, west west/);
  await shows(region(page, 'Names'), /old.sites.example.com by weight east east \(no site is up\)/);
  await shows(region(page, 'Name server'), '192.0.2.1:53 listening');
  await shows(page.locator('h1'), 'No site of old.sites.example.com is up');
  await accessible(page);
  await look(page, 'dns');
});
