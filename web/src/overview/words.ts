import { count, listed, plural } from '../lib/format';
import { words } from '../lib/words';

export const t = words(
  {
    served: (n: number, all: number): string => {
      if (all === 1) return n ? 'The service is up' : 'The service is down';
      return n === all
        ? `${n === 2 ? 'Both' : `All ${count(n)}`} services are up`
        : `${count(n)} of ${count(all)} services ${n === 1 ? 'is' : 'are'} up`;
    },
    stop: '. ',
    servers: (n: number, all: number) => `${count(n)} of ${plural(all, 'server')} ${n === 1 ? 'takes' : 'take'} connections`,
    masters: (names: string[]) => `${listed(names)} ${names.length > 1 ? 'are' : 'is'} MASTER`,
    traffic: 'Where the traffic goes',
    clients: 'Clients',
    director: 'director',
    silent: 'silent',
    inStep: 'in step',
    since: (time: string) => `since ${time}`,
    lasting: (time: string) => `for ${time}`,
    moreVips: (n: number) => `+${plural(n, 'VIP')}`,
    back: (rate: string) => `NAT: ${rate} back`,
    direct: 'The servers answer the clients directly',
    elsewhere: 'Dashed: another director’s console has the rates',
    order: 'at risk first, then the busiest',
    all: 'All',
    hour: 'The last hour',
    on: (name: string) => `on ${name}`,
    fresh: 'New connections',
    packets: 'Packets in',
    bytes: 'Traffic in',
    active: 'Active connections',
    happened: 'What happened',
  },
  {
    served: (n, all) => (n === all ? `${count(all)} 个服务均可用` : `${count(all)} 个服务中 ${count(n)} 个可用`),
    stop: '。',
    servers: (n, all) => `${count(all)} 台服务器中 ${count(n)} 台接受新连接`,
    masters: (names) => `${names.join('、')} 是 MASTER`,
    traffic: '流量去向',
    clients: '客户端',
    director: '调度器',
    silent: '失联',
    inStep: '已同步',
    since: (time) => `${time} 起`,
    lasting: (time) => `已持续 ${time}`,
    moreVips: (n) => `等 ${n + 1} 个 VIP`,
    back: (rate) => `NAT 回程 ${rate}`,
    direct: '服务器直接回复客户端',
    elsewhere: '虚线：速率请看对应调度器的控制台',
    order: '有风险的在前，其余按繁忙程度',
    all: '全部',
    hour: '最近一小时',
    on: (name) => `${name} 上`,
    fresh: '新建连接',
    packets: '入向包速率',
    bytes: '入向流量',
    active: '活动连接',
    happened: '最近事件',
  },
);
