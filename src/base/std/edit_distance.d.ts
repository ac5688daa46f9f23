/** The types of `damerau-levenshtein`, which has none. A swap of neighbors is one step. */
export default function editDistance(one: string, other: string): { readonly steps: number };
