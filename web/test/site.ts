import { writeFileSync } from 'node:fs';
import { configure, folder, run } from './lab.ts';

const times = (n: number, make: (i: number) => string) => Array.from({ length: n }, (_, i) => make(i)).join('\n');
const vip = (i: number) => `192.0.2.${101 + (i % 59)}`;
const server = (i: number) => (i < 200 ? `198.51.100.${30 + i}` : `203.0.113.${i - 170}`);

const instance = (id: number, priority: number, from: number, to: number) => `
vrrp_instance LARGE_${id} {
  interface eth0
  virtual_router_id ${id}
  version 3
  advert_int 0.5
  priority ${priority}
  virtual_ipaddress {\n${times(to - from, (i) => vip(from + i))}\n}
}`;

// These servers don't exist, so they have no checks.
const service = (i: number) => `
virtual_server ${vip(i)} ${8000 + Math.floor(i / 59)} {
  protocol TCP
  lb_algo wlc
  lb_kind TUN
  ${times(10, (k) => `real_server ${server(((i % 59) * 10 + k) % 400)} ${8000 + Math.floor(i / 59)} {\n}`)}
}`;

const thirdDirector = `
global_defs {
  router_id director3
}
drover {
  machines {
    key_file ${folder}/director.key
    director 192.0.2.1
    director 192.0.2.13
  }
}`;

/** Grows director1's site to 1,000 services on 60 VIPs, until the test ends. director2 holds some VIPs, and so does a third director on rs3. */
export async function growSite() {
  writeFileSync(`${folder}/director3.conf`, thirdDirector + instance(3, 150, 45, 59));
  run('rs3', 'drover', 'director', '--vrrp', '-f', `${folder}/director3.conf`);
  await configure('director2', (text) => text + instance(2, 150, 27, 45));
  await configure(
    'director1',
    (text) =>
      text.replace('machines {', 'machines {\ndirector 192.0.2.13') +
      instance(1, 150, 0, 27) +
      instance(2, 100, 27, 45) +
      instance(3, 100, 45, 59) +
      times(998, service),
  );
}
