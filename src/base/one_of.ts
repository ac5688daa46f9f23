/**
 * A union discriminated by `kind`. `Fields` maps each kind to its other fields, or to null if it
 * has none.
 */
export type DiscriminatedUnionOnKind<Fields> = {
  [Kind in keyof Fields]:
    & { readonly kind: Kind }
    & (Fields[Kind] extends null ? unknown : Readonly<Fields[Kind]>);
}[keyof Fields];
