// Writes the structs of gfs.h into Buffers.
//
// koffi can convert objects itself, but it crashes if a Worker is terminated meanwhile, because Node then refuses to
// read their properties. Buffers, numbers and strings are safe as arguments.

// Takes the C types by field name. gfs.h orders its fields so that they need no padding.
export function layoutOf(types) {
  const layout = { fields: [], size: 0 };
  for (const [name, type] of Object.entries(types)) {
    const size = type === "int" || type === "uint32_t" ? 4 : 8;
    layout.fields.push({ name, size, offset: layout.size });
    layout.size += size;
  }
  return layout;
}

const POINTER = layoutOf({ target: "const void *" });

// Returns a Buffer with one struct for each object. A pointer is given as null, an address, a string, a Uint8Array or
// an array of these. The Buffer keeps the memory that it points to alive.
export function pack(koffi, layout, objects) {
  const packed = Buffer.allocUnsafe(layout.size * objects.length).fill(0);
  packed.targets = [];
  const integerOf = (value) => {
    if (typeof value === "string") return integerOf(Buffer.from(`${value}\0`));
    if (Array.isArray(value)) return integerOf(pack(koffi, POINTER, value.map((target) => ({ target }))));
    if (typeof value !== "object") return BigInt.asUintN(64, BigInt(value));
    packed.targets.push(value);
    return koffi.address(value);
  };
  objects.forEach((object, i) => {
    for (const { name, size, offset } of layout.fields) {
      const value = object[name] ?? 0;
      if (value === 0) continue;
      if (size === 4) packed.writeUInt32LE(value >>> 0, i * layout.size + offset);
      else packed.writeBigUInt64LE(integerOf(value), i * layout.size + offset);
    }
  });
  return packed;
}
