import assert from 'node:assert/strict';
import { named, outline } from '../src/config/outline.ts';
import { addServer, addService, isAddress, type Service } from '../src/config/write.ts';
import { accessible, open, phone, picture, shows, test } from './harness.ts';
import { atEnd, eventually, on, status } from './lab.ts';

const server = { address: '192.0.2.9', port: '81', weight: '5' };

test('a new server is a copy of the last one, and the rest of the text stays', async () => {
  const rows = {
    'comments and tabs': [
      'virtual_server a 80 { # {\n\treal_server 192.0.2.1 80 { ! old\n\t\t# slow\n\t\tTCP_CHECK { connect_ip 192.0.2.1 }\n\t} # rack 1\n«}\n',
      '\treal_server 192.0.2.9 81 {\n\t\tweight 5\n\t\tTCP_CHECK { connect_ip 192.0.2.9 }\n\t}\n',
    ],
    'braces on lines of their own, and the weight of a check': [
      'virtual_server a 80\n{\n  real_server 192.0.2.1 80\n  {\n    FILE_CHECK { weight 2 }\n    weight 1\n  }\n«}',
      '  real_server 192.0.2.9 81\n  {\n    FILE_CHECK { weight 2 }\n    weight 5\n  }\n',
    ],
    'a server of one director is no model': [
      '$X={\nvirtual_server a 80 {\n  real_server 192.0.2.1 80 { weight 1 }\n«  @b real_server 192.0.2.2 80 { }\n}',
      '  real_server 192.0.2.9 81 { weight 5 }\n',
    ],
    'an empty service of one director': [
      '@b virtual_server a 80 {\n  @b protocol TCP\n«@b }',
      '  @b real_server 192.0.2.9 81 {\n    @b weight 5\n    @b TCP_CHECK {\n      @b connect_timeout 3\n    @b }\n  @b }\n',
    ],
    'an empty service of SCTP': [
      'virtual_server a 80 {\n  # protocol TCP\n  protocol sctp\n«}',
      '  real_server 192.0.2.9 81 {\n    weight 5\n  }\n',
    ],
  };
  for (const [name, [marked = '', added = '']] of Object.entries(rows)) {
    const text = marked.replace('«', '');
    const [service = assert.fail(name)] = named(outline(text), 'virtual_server');
    const line = marked.slice(0, marked.indexOf('«')).split('\n').length;
    assert.deepEqual(addServer(text, service, server), { text: marked.replace('«', added), line }, name);
  }
  assert.equal(outline('a {\nb {\n}'), undefined);
  const words = ['192.0.2.1', '2001:db8::1', '192.0.2', '192.0.2.256', '192.0.2.1.', '192.0.2.01', '::1]/', 'rs1', ''];
  assert.deepEqual(words.filter(isAddress), words.slice(0, 2));
});

test('a new service takes the spelling of the text, and gives its address to VRRP', async () => {
  const service: Service = {
    ...{ address: '192.0.2.101', port: '3306', protocol: 'TCP', method: 'DR', scheduler: 'rr' },
    ...{ servers: ['192.0.2.1'], serverPort: '3306', check: 'writer', path: '', instance: 'site' },
  };
  assert.equal(
    addService('vrrp_instance site {\n virtual_ipaddress { 192.0.2.100 }\n}\n# lvs_sched', service).text,
    `vrrp_instance site {
 virtual_ipaddress { 192.0.2.100 \n  192.0.2.101\n }
}
# lvs_sched

virtual_server 192.0.2.101 3306 {
 protocol TCP
 lvs_method DR
 lvs_sched rr
 delay_loop 0.05
 real_server 192.0.2.1 3306 {
  weight 1
  MYSQL_CHECK {
   role writer
  }
 }
}
`,
  );
});

test('an administrator adds a service and a server with the forms, and is told of an unclosed block', async () => {
  atEnd(() => on('director1', 'drover config rollback').catch(() => 'nothing waits'));
  const page = await open('config');
  const press = (name: string) => page.getByRole('button', { name, exact: true }).first().click();
  const field = (label: string) => page.getByRole('dialog').getByLabel(label, { exact: true });
  const editor = page.locator('textarea');
  const original = await editor.inputValue();

  await editor.fill(original.replace(/(real_server[^]*?\n) {4}}\n/, '$1'));
  const line = original.split('\n').findIndex((text) => text.includes('real_server')) + 1;
  await shows(page.locator('.checks'), new RegExp(`^Line ${line} real_server its block is not closed`));
  assert.ok(await page.getByRole('button', { name: 'Add a server' }).isDisabled());
  await picture(page, 'config-unclosed');
  await press('Discard my changes');

  await press('Add a service');
  await field('VIP').fill('192.0.2.103');
  await field('Real servers').fill('192.0.2.11, rs2');
  await field('Health check').selectOption('http');
  await press('Write the text');
  await shows(page.getByRole('alert'), '“rs2” is not an IP address');
  await accessible(page);
  await picture(page, 'config-add-service');
  await field('Real servers').fill('192.0.2.11, 192.0.2.12');
  await press('Write the text');

  await press('Add a service');
  await field('VIP').fill('192.0.2.103');
  await field('Real servers').fill('192.0.2.11');
  await field('Protocol').selectOption('SCTP');
  await field('Forwarding').selectOption('FNAT');
  await press('Write the text');
  await shows(page.getByRole('alert'), 'FNAT does not work with SCTP');
  await field('Forwarding').selectOption('DR');
  await press('Write the text');

  await press('中文');
  await press('添加服务器');
  await field('服务').selectOption({ label: '192.0.2.103 80 SCTP' });
  await field('服务').selectOption({ label: '192.0.2.103 80' });
  await field('服务器地址').fill('192.0.2.13');
  await field('权重').fill('3');
  await picture(page, 'config-add-server-zh');
  await press('写入配置');
  const size = page.viewportSize() ?? phone;
  await page.setViewportSize(phone);
  await press('添加服务');
  await picture(page, 'config-add-service-zh-phone');
  await press('取消');
  await page.setViewportSize(size);
  await press('English');

  await press('Compare');
  await shows(page.locator('.diff').last(), 'real_server 192.0.2.13 80');
  assert.equal(await page.locator('.diff .del').count(), 0);
  await page.getByLabel('Seconds').fill('600');
  await press('Apply');
  await eventually(async () => {
    const { virtual_servers, vrrp } = await status('director1');
    assert.deepEqual(
      virtual_servers?.find(({ name }) => name.includes('[192.0.2.103]:tcp'))?.real_servers?.map(({ weight }) => weight),
      [1, 1, 3],
    );
    assert.match(JSON.stringify(vrrp), /192\.0\.2\.103/);
  });
});

test('the editor shows each director of a shared configuration, and offers a local change without a quorum', async () => {
  const page = await open('config');
  const now = new Date().toISOString();
  const directors = [
    { name: 'director1', state: 'in_force' },
    { name: 'director2', state: 'edited' },
    { name: 'director3', state: 'away' },
  ];
  const json = {
    director: 'director1',
    shared: true,
    changed: now,
    by: 'alice',
    on: 'director2',
    as_of: now,
    no_quorum: true,
    directors,
  };
  await page.route('**/v1/config/shared', (route) => route.fulfill({ json }));
  await shows(page.locator('.directors'), /alice on director2.*no quorum.*director1 runs it.*director2 was edited by hand/);
  await picture(page, 'config-shared');
  await page.locator('textarea').fill(`${await page.locator('textarea').inputValue()}# alone\n`);
  await page.getByRole('button', { name: 'Compare' }).click();
  await page.getByLabel('Change only this director').check();
  await shows(page.locator('.shell'), /--local/);
});
