/** Serializes a table as TOML. Keys whose value is undefined are left out. */
export function stringify(table: Readonly<Record<string, unknown>>): string;
