import js from '@eslint/js';
import svelte from 'eslint-plugin-svelte';
import { defineConfig } from 'eslint/config';
import ts from 'typescript-eslint';

export default defineConfig(
  { ignores: ['src/*/openapi.d.ts'] },
  js.configs.recommended,
  ts.configs.strict,
  svelte.configs.recommended,
  { files: ['**/*.svelte', '**/*.svelte.ts'], languageOptions: { parserOptions: { parser: ts.parser } } },
  {
    rules: {
      'no-undef': 'off', // TypeScript checks that
      'svelte/prefer-svelte-reactivity': 'off', // we replace collections and dates, we don't change them
      'svelte/no-at-html-tags': 'error', // text from servers and users stays text
      'svelte/no-inline-styles': 'error', // the content security policy forbids them
    },
  },
);
