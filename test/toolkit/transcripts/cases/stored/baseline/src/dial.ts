export function up(level: number): number | undefined {
  if (level < 0) return 0;
  return level < 2 ? level + 1 : undefined;
}

export function down(level: number): number | undefined {
  return level > 0 && level < 5 ? level - 1 : undefined;
}
