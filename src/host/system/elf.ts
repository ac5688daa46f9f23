/** Reads the section table of a 64-bit, little-endian ELF file (elf(5)). */

export interface Section {
  readonly name: string;
  /** The position in the file. */
  readonly offset: bigint;
  readonly size: bigint;
}

const HEADER = 64;

/** Returns an empty list if the file has no section table. */
export async function readSections(path: string): Promise<readonly Section[]> {
  using file = await Deno.open(path);
  const read = async (offset: bigint, size: number): Promise<DataView> => {
    const bytes = new Uint8Array(size);
    await file.seek(offset, Deno.SeekMode.Start);
    await file.read(bytes);
    return new DataView(bytes.buffer);
  };
  const header = await read(0n, HEADER);
  const length = header.getUint16(0x3c, true);
  const table = await read(header.getBigUint64(0x28, true), length * HEADER);
  const entries = Array.from({ length }, (_, index) => ({
    nameAt: table.getUint32(index * HEADER, true),
    offset: table.getBigUint64(index * HEADER + 0x18, true),
    size: table.getBigUint64(index * HEADER + 0x20, true),
  }));
  const strings = entries[header.getUint16(0x3e, true)];
  if (strings === undefined) return [];
  const names = new TextDecoder("latin1").decode(await read(strings.offset, Number(strings.size)));
  return entries.map(({ nameAt, ...place }) => (
    { name: names.slice(nameAt, names.indexOf("\0", nameAt)), ...place }
  ));
}
