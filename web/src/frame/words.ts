import { words } from '../lib/words';

export const t = words(
  {
    skip: 'Skip to the content',
    menu: 'Main',
    live: 'live',
    silent: 'silent since',
    dark: 'Dark',
    light: 'Light',
    noWord: (name: string, time: string) => `No word from ${name} since ${time}`,
    old: 'The figures are old, and traffic may still flow. This page keeps trying.',
    check: 'Open the console of another director, or run "systemctl status drover" on this one.',
    noScreen: 'There is no such page',
    broken: 'This screen has failed',
    retry: 'Try again',
  },
  {
    skip: '跳到正文',
    menu: '主导航',
    live: '实时',
    silent: '失联于',
    dark: '深色',
    light: '浅色',
    noWord: (name, time) => `自 ${time} 起收不到 ${name} 的消息`,
    old: '页面上是旧数据，流量可能仍在转发。页面会自动重连。',
    check: '请打开另一台调度器的控制台，或在这台上运行 "systemctl status drover"。',
    noScreen: '没有这个页面',
    broken: '页面出错了',
    retry: '重试',
  },
);
