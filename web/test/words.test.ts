import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { it } from 'node:test';
import { phrases } from '../src/lib/phrases.ts';
import { placeholder, translate } from '../src/lib/translate.ts';

it('the Go sources still have every phrase of src/lib/phrases.ts', () => {
  const strings = readdirSync('../internal', { recursive: true, encoding: 'utf8' })
    .filter((name) => /(?<!_test)\.go$/.test(name))
    .flatMap((name) => readFileSync(`../internal/${name}`, 'utf8').match(/".*"/g) ?? [])
    .join('\n');
  const gone = Object.keys(phrases).filter((phrase) => phrase.split(placeholder).some((part) => !strings.includes(part.trim())));
  assert.deepEqual(gone, []);
});

it('only whole clauses are translated', () => {
  const rows = {
    'HTTP_GET: HTTP status 503, expected 200-299': 'HTTP_GET：HTTP 状态码 503，应为 200-299',
    'server [2001:db8::1]:tcp:80 is removed: 1 connection would end': '删除服务器 [2001:db8::1]:tcp:80：1 个连接将中断',
    'rs1 at 192.0.2.11:80 is down (no route to host)': 'rs1 192.0.2.11:80 故障（主机不可达）',
    'unknown keyword in real_server': 'real_server 中没有此关键字',
    'rs1 was the primary, and no server takes writes now': 'rs1 原是主库，现在没有服务器接受写入',
    'unless it is about to return, run "drover mariadb failover" on rs2':
      '若它不会很快恢复，请在 rs2 上运行 "drover mariadb failover"',
    'it begins to rain, they say': 'it begins to rain, they say',
  };
  assert.deepEqual(Object.keys(rows).map(translate), Object.values(rows));
});
