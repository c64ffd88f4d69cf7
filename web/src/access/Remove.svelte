<!-- @component Asks for the name before something is removed for good. -->
<script lang="ts">
  import type { ComponentProps } from 'svelte';
  import Ask from './Ask.svelte';
  import Field from '../ui/Field.svelte';
  import { t } from './words';

  let { name, effects, ...rest }: ComponentProps<typeof Ask> & { name: string; effects: string } = $props();
  let typed = $state('');
</script>

<Ask {...rest} destructive disabled={typed !== name}>
  <p>{effects}</p>
  <Field label={t.typeName(name)} bind:value={typed} />
</Ask>
