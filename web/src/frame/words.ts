import { words } from '../lib/words';

export const t = words(
  {
    skip: 'Skip to the content',
    menu: 'Main',
    live: 'live',
    silent: 'silent since',
    dark: 'Dark',
    light: 'Light',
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
    noScreen: '没有这个页面',
    broken: '页面出错了',
    retry: '重试',
  },
);
