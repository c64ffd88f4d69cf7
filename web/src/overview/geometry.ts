export const fanPitch = 30;

/** The offset of item i, when all are centred on 0. */
export const spread = (i: number, all: number, gap: number) => (i - (all - 1) / 2) * gap;

/** A path that starts and ends level. */
export const bend = (x1: number, y1: number, x2: number, y2: number) =>
  `M${x1} ${y1}C${x1 * 0.4 + x2 * 0.6} ${y1} ${x1 * 0.6 + x2 * 0.4} ${y2} ${x2} ${y2}`;

export const clip = (name: string, letters: number) => (name.length > letters ? `${name.slice(0, letters - 1)}…` : name);

/** A line's width for its share of the traffic. */
export const thickness = (bytes = 0, total = 0) => 1.5 + Math.round(18 * Math.sqrt(Math.min(1, bytes / Math.max(total, 1)))) / 2;

/** Lays marks out in one row, or in three or four rows of small ones. Those that don't fit are counted. */
export function markGrid(marks: number, room: number) {
  const [rows, pitch, size] = marks * 16 <= room ? [1, 16, 12] : [marks * 3 + 9 <= room ? 3 : 4, 9, 8];
  const fits = Math.ceil(marks / rows) * pitch <= room;
  const columns = fits ? Math.ceil(marks / rows) : Math.floor((room - 40) / pitch);
  return { rows, pitch, size, columns, shown: Math.min(marks, rows * columns), width: fits ? columns * pitch : room };
}
