import { open, picture, shows, test } from './harness.ts';
import { tapStream } from './replay.ts';

test('a weight that was lowered by load says why', async () => {
  for (const [locale, row, event] of [
    ['en-GB', /3 of 20 .*15% CPU quota was at 98%, others at 31%/, /gets less weight: CPU quota of \/web at 98%/],
    ['zh-CN', /3 \/ 20 .*15% CPU 配额用量曾达 98%，其他服务器 31%/, /权重已调低：\/web 的 CPU 配额已用 98%，其他服务器 31%/],
  ] as const) {
    const page = await open('service?key=tcp/192.0.2.100:80', { locale, prepare: tapStream });
    await page.waitForFunction(() => 'deliver' in window);
    await page.evaluate(() => {
      const time = new Date().toISOString();
      const cause = { time, resource: 'cpu_limit', cgroup: '/web', load: 0.98, others: 0.31 };
      const full = (base: number) => ({ percent: 100, weight_base: base, weight_full: 20 * base, reporting: true, load: 0.3 });
      const real_servers = {
        0: { weight: 60, by_load: full(3) },
        1: { weight: 40, by_load: { ...full(2), reporting: false } },
        2: { weight: 3, by_load: { ...full(1), percent: 15, cause } },
      };
      const names = { virtual_server: '[192.0.2.100]:tcp:80', real_server: '[192.0.2.13]:tcp:80' };
      const reason = 'CPU quota of /web at 98%, others at 31%';
      const events = [{ seq: 1e6, time, kind: 'load', state: 'LOWERED', message: '', reason, ...names }];
      deliver(JSON.stringify({ patch: { status: { virtual_servers: { 0: { real_servers } } } }, events }));
    });
    await shows(page.locator('table.servers tbody tr').last(), row);
    await shows(page.locator('main'), event);
    await picture(page, `service-by-load-${locale}`);
  }
});
