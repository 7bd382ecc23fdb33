// The recommended rules of ESLint and typescript-eslint. .ci/lint chooses the files.
import js from '@eslint/js';
import { defineConfig } from 'eslint/config';
import globals from 'globals';
import typescript from 'typescript-eslint';

export default defineConfig(
  js.configs.recommended,
  typescript.configs.recommended,
  // The browser tests run in Node.js, and pass some of their functions to the page.
  { languageOptions: { globals: globals.browser } },
  { ignores: ['src/**', '**/console/src/**'], languageOptions: { globals: globals.node } },
  // The programs of the end-to-end tests and the examples are CommonJS modules.
  { files: ['chaos-tests/**', 'examples/**'], rules: { '@typescript-eslint/no-require-imports': 'off' } },
);
