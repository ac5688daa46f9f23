/** A union told apart by `kind`. `Fields` has the other fields by kind; null: there are none. */
export type OneOf<Fields> = {
  [Kind in keyof Fields]:
    & { readonly kind: Kind }
    & (Fields[Kind] extends null ? unknown : Readonly<Fields[Kind]>);
}[keyof Fields];
