const quote = (word: string) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

/** A drover command that is safe to paste into a shell. Flags that are empty or false are left out. */
export function command(name: string, args: string[] = [], flags: Record<string, string | boolean | undefined> = {}): string {
  const options = Object.entries(flags).flatMap(([flag, value]) =>
    value === true ? [`--${flag}`] : value ? [`--${flag}`, value] : [],
  );
  return ['drover', name, ...[...args, ...options].map(quote)].join(' ');
}
