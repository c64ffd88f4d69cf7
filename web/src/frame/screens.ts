import type { Component } from 'svelte';
import Access from '../access/Access.svelte';
import Config from '../config/Config.svelte';
import Connections from '../connections/Connections.svelte';
import Data from '../data/Data.svelte';
import Events from '../events/Events.svelte';
import Failover from '../failover/Failover.svelte';
import Overview from '../overview/Overview.svelte';
import Servers from '../servers/Servers.svelte';
import Service from '../services/Service.svelte';
import Services from '../services/Services.svelte';

export interface Screen {
  path: string;
  component: Component;
  en: string;
  zh: string;
  /** For a screen without a tab of its own: the link in the bar that it belongs to. */
  under?: string;
  /** It works without the director. */
  standalone?: boolean;
}

export const screens: Screen[] = [
  { path: 'overview', component: Overview, en: 'Overview', zh: '总览' },
  { path: 'services', component: Services, en: 'Services', zh: '服务' },
  { path: 'service', component: Service, en: 'Service', zh: '服务', under: 'services' },
  { path: 'servers', component: Servers, en: 'Servers', zh: '服务器' },
  { path: 'data', component: Data, en: 'Data', zh: '数据' },
  { path: 'failover', component: Failover, en: 'Failover', zh: '主备切换' },
  { path: 'connections', component: Connections, en: 'Connections', zh: '连接' },
  { path: 'config', component: Config, en: 'Configuration', zh: '配置' },
  { path: 'events', component: Events, en: 'Events', zh: '事件' },
  { path: 'access', component: Access, en: 'Access', zh: '访问控制', under: 'access', standalone: true },
];
