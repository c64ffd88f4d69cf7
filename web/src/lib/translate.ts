import { phrases, systemPhrases } from './phrases.ts';

export const placeholder = /%[dqsv]/g;
const values: Record<string, string> = { '%d': '(\\d+)', '%q': '(".*?")', '%s': '(\\S*?)', '%v': '([^()（）]+)' };

/** A phrase matches only a whole clause, so that no clause ends up in two languages. */
function patternOf(english: string): RegExp {
  const pattern = english.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replace(placeholder, (verb) => values[verb] ?? verb);
  return new RegExp(`(?<=^|[:,;] |[(（：])${pattern}(?=$|[:,;] |[)）])`, 'g');
}

const rules = Object.entries({ ...phrases, ...systemPhrases })
  .sort(([a], [b]) => b.length - a.length)
  .map(([english, chinese]) => [patternOf(english), chinese] as const);

const punctuation: Record<string, string> = { ':': '：', ',': '，', ';': '；' };

/** Translates the clauses of a director's message that the catalogue has. The others stay English. */
export function translate(english: string): string {
  const text = rules.reduce((text, [pattern, chinese]) => text.replace(pattern, chinese), english);
  return text === english ? text : text.replace(/([:,;]) /g, (_, mark: string) => punctuation[mark] ?? mark);
}
