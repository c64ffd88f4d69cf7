import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { go, open, picture, shows, test } from './harness.ts';
import { atEnd, configFile, configure, eventually, lab, on, stop } from './lab.ts';

const service = (name: string, kind: string, server: string, protocol = 'TCP') =>
  `virtual_server ${name} {\nprotocol ${protocol}\nlb_algo rr\nlb_kind ${kind}\nreal_server ${server} {\n}\n}\n`;

test('NAT, IPv6, UDP, marks and services made by ipvsadm are shown', async () => {
  const more = [
    service('192.0.2.101 25', 'NAT', '192.0.2.11 8080'),
    service('192.0.2.102 53', 'DR', '192.0.2.12 53', 'UDP'),
    service('2001:db8:2::100 443', 'TUN', '2001:db8:2::11 443'),
    service('fwmark 7', 'DR', '192.0.2.13 0'),
  ];
  await configure('director1', (text) => text + more.join(''));
  const remove = () => on('director1', 'drover ipvsadm -D -t 192.0.2.103:80');
  await on('director1', 'drover ipvsadm -A -t 192.0.2.103:80 -s lc');
  atEnd(() => remove().catch(() => 'the test got as far as removing it'));
  await on('director1', 'drover ipvsadm -a -t 192.0.2.103:80 -r 192.0.2.11 -g');

  const page = await open('overview', { viewport: { width: 1200, height: 900 } });
  await shows(page.locator('.verdict'), 'All 7 services are up');
  await picture(page, 'overview-mixed');
  const expected = {
    '192.0.2.101': /Masq.*192.0.2.11:8080 up no check 1 0/,
    '192.0.2.102': /UDP 192.0.2.102:53/,
    '2001:db8:2::100': /Tunnel.*\[2001:db8:2::11\]:443/,
    'mark/7': /FWM 7.*192.0.2.13:0 up no check 1 0/,
    '192.0.2.103': /Scheduler lc.*ipvsadm/,
  };
  for (const [vip, text] of Object.entries(expected)) {
    await go(page, 'overview');
    await page.locator('.topo').getByText(vip).click();
    await shows(page.locator('main:has(.line)'), text);
  }

  // Its only server can be drained, but only past the guard.
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const weighs = (weight: number) =>
    eventually(async () =>
      assert.match(await on('director1', 'drover ipvsadm -Ln -t 192.0.2.103:80'), new RegExp(`Route +${weight} `)),
    );
  await press('Drain…');
  await page.getByLabel('type 192.0.2.11').fill('192.0.2.11');
  await press('Drain');
  await weighs(0);
  await shows(page.locator('.verdict'), '0 of its 1');
  await press('Enable…');
  await press('Enable');
  await weighs(1);

  await remove();
  await shows(page.locator('h1'), 'There is no service tcp/192.0.2.103:80');
});

test('a director that knows no service and no other machine says what to add', async () => {
  await stop('director2');
  await on('director2', 'drover ipvsadm -C'); // the data path outlives the director
  const text = readFileSync(configFile('director2'), 'utf8');
  writeFileSync(configFile('director2'), text.slice(0, text.indexOf('virtual_server')).replace(/machines {[^}]*}/, ''));
  await lab('start', 'director2');
  const page = await open('overview', { node: 'director2' });
  await shows(page.locator('main'), 'Add a virtual_server block');
  await go(page, 'servers');
  await shows(page.locator('.verdict'), 'drover machines');
  await go(page, 'failover');
  await shows(page.locator('.verdict'), '192.0.2.1 holds the VIPs');
});

test('a BFD session is shown as it comes up', async () => {
  const session = (neighbour: string) => (text: string) =>
    `bfd_instance other {\nneighbor_ip ${neighbour}\nmin_rx 500\nmin_tx 500\n}\n${text}`.replace(
      'advert_int',
      'track_bfd {\nother weight 1\n}\n$&',
    );
  await configure('director1', session('192.0.2.2'));
  const row = (await open('failover')).getByRole('row', { name: 'other 192.0.2.2' });
  await shows(row, /down/i);
  await configure('director2', session('192.0.2.1'));
  await shows(row, /up/i);
});

test('the console answers on its director, but not on the VIP', async () => {
  const script = `tls.connect(8443, process.argv[1], { rejectUnauthorized: false }, () => process.exit())`;
  await on('client', 'node -e', script, '192.0.2.1');
  await eventually(() => assert.rejects(on('client', 'node -e', script, '192.0.2.100'), /ECONNRESET|EPIPE/));
});
