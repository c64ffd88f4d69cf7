import type { Schemas } from '../lib/api';

export type Backup = Schemas['BackupSummary'];

/** A backup in the drawing. It lies on its base, from its own time for as long as restores need it. */
export interface Brick {
  backup: Backup;
  level: number;
  from: number;
  /** Infinity if a restore of the present needs it. */
  to: number;
}

/** Takes the backups oldest first. A broken or partial one replaces no other, so it has no length. */
export function bricksOf(backups: Backup[]): Brick[] {
  const chains = new Map<string | undefined, Brick[]>();
  let needed: Brick[] = [];
  return backups.map((backup) => {
    const bases = chains.get(backup.base) ?? [];
    const from = Date.parse(backup.time);
    const brick = { backup, level: bases.length, from, to: from };
    chains.set(backup.id, [...bases, brick]);
    if (!backup.broken && !backup.partial) {
      for (const old of needed) old.to = from;
      needed = [...bases, brick];
      for (const current of needed) current.to = Infinity;
    }
    return brick;
  });
}
