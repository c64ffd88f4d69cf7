<script lang="ts">
  import { clock } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { href } from '../lib/route.svelte';
  import { session } from '../lib/session.svelte';
  import { settings } from '../lib/settings.svelte';
  import LanguageSwitch from '../ui/LanguageSwitch.svelte';
  import { screens, type Screen } from './screens';
  import { t } from './words';

  let { screen }: { screen?: Screen } = $props();
  const current = (path: string) => (path === (screen?.under ?? screen?.path) ? 'page' : undefined);
</script>

<header class="bar">
  <a class="brand" href={href('overview')}><svg aria-hidden="true"><use href="#mark" /></svg>Drover</a>
  <nav class="nav" aria-label={t.menu}>
    {#each screens.filter(({ under }) => !under) as tab (tab.path)}
      <a href={href(tab.path)} aria-current={current(tab.path)}>{tab[settings.language]}</a>
    {/each}
  </nav>
  <div class="bar-end">
    <span class="live">
      <b>{live.name}</b> <span class="only-wide">{live.stale ? t.silent : t.live} <time>{clock(live.now)}</time></span>
    </span>
    <LanguageSwitch />
    <button class="plain" onclick={settings.switchTheme}>{settings.theme === 'dark' ? t.light : t.dark}</button>
    <a class="plain" href={href('access')} aria-current={current('access')}>{session.user?.name}</a>
  </div>
</header>
