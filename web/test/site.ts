import { configure } from './lab';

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

/** Grows director1's site to 1,000 services on 60 VIPs, until the test ends. director2 holds some VIPs, and a third director is silent. */
export async function growSite() {
  await configure('director2', (text) => text + instance(2, 150, 33, 59));
  await configure(
    'director1',
    (text) =>
      text.replace('machines {', 'machines {\ndirector 192.0.2.3') +
      instance(1, 150, 0, 33) +
      instance(2, 100, 33, 59) +
      times(998, service),
  );
}
