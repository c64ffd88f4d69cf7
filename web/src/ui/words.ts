import { words } from '../lib/words';

export const healthWords = words(
  { up: 'up', risk: 'at risk', down: 'down', idle: 'up, takes nothing new', out: 'down and disabled', unknown: 'not checked' },
  { up: '正常', risk: '有风险', down: '故障', idle: '正常，不接新连接', out: '故障，已停用', unknown: '尚未检查' },
);

export const t = words(
  {
    loading: 'Loading…',
    failed: 'Could not load this',
    noHistory: 'no history yet',
    peak: (value: string, time: string) => `peak ${value} at ${time}`,
  },
  { loading: '正在加载…', failed: '加载失败', noHistory: '暂无历史数据', peak: (value, time) => `峰值 ${value}（${time}）` },
);
