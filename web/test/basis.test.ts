import assert from 'node:assert/strict';
import { go, open, picture, shows, test } from './harness.ts';
import { configure, directors, on } from './lab.ts';

const dns = 'virtual_server 192.0.2.100 53 {\nprotocol UDP\nlb_algo rr\nlb_kind DR\nreal_server 192.0.2.11 53 {\n}\n}\n';
const configureBoth = (edit: (text: string) => string) => Promise.all(directors.map((node) => configure(node, edit)));

test('a green screen says what it rests on', async () => {
  await configureBoth((text) => text + dns);
  const page = await open('service?key=udp/192.0.2.100:53');
  const verdict = page.locator('.verdict');
  await shows(verdict, /No client was seen lately.*add a client_check/);

  await on('client', 'bash -c', 'echo question >/dev/udp/192.0.2.100/53');
  await shows(verdict, /Only packets were seen, and they don’t prove that a client gets an answer.*add a client_check/);
  await picture(page, 'basis-service');

  await configureBoth((text) => text.replace('virtual_server 192.0.2.100 80 {', '$&\nclient_check http://192.0.2.100/'));
  await go(page, 'overview');
  await shows(verdict, /Services: 1 passed a real request, \d got only packets/);
  await picture(page, 'basis-overview');

  await go(page, 'services');
  await shows(page.getByRole('row', { name: /TCP 192.0.2.100:80 / }), 'real request');
  await shows(page.getByRole('row', { name: /UDP 192.0.2.100:53 / }), 'packets only');
  await picture(page, 'basis-services');

  const isCut = (cell: Element) => cell.scrollWidth > cell.clientWidth;
  assert.ok(!(await page.getByRole('cell', { name: '192.0.2.100:8080', exact: true }).evaluate(isCut)), 'an address is cut off');

  await page.getByRole('searchbox').fill('real request');
  await shows(page.locator('tfoot'), /^Total 1 /);

  const chinese = await open('overview', { locale: 'zh-CN' });
  await shows(chinese.locator('.verdict'), /1 个有真实请求成功.*只看到报文/);
  await picture(chinese, 'basis-overview-zh');

  const backup = await open('overview', { node: 'director2' });
  await shows(backup.locator('.verdict'), 'This director stands by.');
  await picture(backup, 'basis-standby');
});
