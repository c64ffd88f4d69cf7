<script lang="ts">
  import { settings } from '../lib/settings.svelte';

  const other = $derived(settings.language === 'zh' ? { lang: 'en', name: 'English' } : { lang: 'zh-CN', name: '中文' });
</script>

<button type="button" class="plain" lang={other.lang} onclick={settings.switchLanguage}>{other.name}</button>
