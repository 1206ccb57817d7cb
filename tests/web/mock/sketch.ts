/*
 * A node's answer has every field. The mock and the tests write down only the fields that matter to them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

export type Sketch<T> = T extends (infer Item)[] ? Sketch<Item>[] : { [F in keyof T]?: Sketch<T[F]> };

/* The fields that are given are checked against the node's tables. The others stay absent. */
export const sketch = <T>(fields: Sketch<NoInfer<T>>) => fields as T;
