/**
 * Half-open intervals of keys, found by a key that they contain. The tree is a treap ordered by start and end
 * (Seidel and Aragon 1996), and each node stores the furthest end in its subtree. With n intervals, of which
 * k contain the key, a look-up takes about k log n steps; it takes log n if none does.
 *
 * Example: a tree of [a,c) [b,z) [x,y) with the root [b,z), whose furthest end is z. A look-up of m starts at
 * the root. The left subtree [a,c) ends at c, before m, so it is skipped. [b,z) contains m. On the right,
 * [x,y) starts after m.
 */
import { assert } from "../../../base/assert.js";
import { type Random, seededRandom } from "../../../base/prng.js";

/** Undefined: no end. */
type End = string | undefined;

class Node<Value> {
  left: Node<Value> | undefined;
  right: Node<Value> | undefined;
  /** The furthest end in this subtree. */
  maxEnd: End;

  constructor(
    readonly start: string,
    readonly end: End,
    readonly value: Value,
    readonly priority: number,
  ) {
    this.maxEnd = end;
  }
}

export class IntervalTree<Value> {
  private root: Node<Value> | undefined;
  /** The seed does not matter: the random numbers only balance the tree. */
  private readonly random: Random = seededRandom(1);

  get(start: string, end: End): Value | undefined {
    let node = this.root;
    while (node !== undefined) {
      const order = compare(start, end, node);
      if (order === 0) return node.value;
      node = order < 0 ? node.left : node.right;
    }
    return undefined;
  }

  /** The interval must not be in the tree yet. */
  add(start: string, end: End, value: Value): void {
    const node = new Node(start, end, value, this.random.below(0x1_0000_0000));
    this.root = insert(this.root, node);
  }

  /** The interval must be in the tree. */
  remove(start: string, end: End): void {
    this.root = remove(this.root, start, end);
  }

  /** Visits the values of all intervals that contain `key`, ordered by start. */
  containing(key: string, visit: (value: Value) => void): void {
    if (this.root !== undefined) visitContaining(this.root, key, visit);
  }
}

function visitContaining<Value>(node: Node<Value>, key: string, visit: (value: Value) => void): void {
  if (!endsAfter(node.maxEnd, key)) return;
  if (node.left !== undefined) visitContaining(node.left, key, visit);
  if (node.start > key) return;
  if (endsAfter(node.end, key)) visit(node.value);
  if (node.right !== undefined) visitContaining(node.right, key, visit);
}

function endsAfter(end: End, key: string): boolean {
  return end === undefined || end > key;
}

function compare<Value>(start: string, end: End, node: Node<Value>): number {
  if (start !== node.start) return start < node.start ? -1 : 1;
  if (end === node.end) return 0;
  if (end === undefined) return 1;
  return node.end === undefined || end < node.end ? -1 : 1;
}

function insert<Value>(tree: Node<Value> | undefined, fresh: Node<Value>): Node<Value> {
  if (tree === undefined) return fresh;
  const order = compare(fresh.start, fresh.end, tree);
  assert(order !== 0, "an interval is added only once");
  if (fresh.priority > tree.priority) {
    [fresh.left, fresh.right] = split(tree, fresh);
    return withMaxEnd(fresh);
  }
  if (order < 0) tree.left = insert(tree.left, fresh);
  else tree.right = insert(tree.right, fresh);
  return withMaxEnd(tree);
}

/** Splits a tree into the intervals before and after the interval of `at`. */
function split<Value>(
  tree: Node<Value> | undefined,
  at: Node<Value>,
): [Node<Value> | undefined, Node<Value> | undefined] {
  if (tree === undefined) return [undefined, undefined];
  if (compare(at.start, at.end, tree) < 0) {
    const [before, behind] = split(tree.left, at);
    tree.left = behind;
    return [before, withMaxEnd(tree)];
  }
  const [before, behind] = split(tree.right, at);
  tree.right = before;
  return [withMaxEnd(tree), behind];
}

function remove<Value>(tree: Node<Value> | undefined, start: string, end: End): Node<Value> | undefined {
  assert(tree !== undefined, "only an interval in the tree can be removed");
  const order = compare(start, end, tree);
  if (order === 0) return join(tree.left, tree.right);
  if (order < 0) tree.left = remove(tree.left, start, end);
  else tree.right = remove(tree.right, start, end);
  return withMaxEnd(tree);
}

/** Joins two trees. All intervals of the first come before those of the second. */
function join<Value>(
  before: Node<Value> | undefined,
  behind: Node<Value> | undefined,
): Node<Value> | undefined {
  if (before === undefined) return behind;
  if (behind === undefined) return before;
  if (before.priority > behind.priority) {
    before.right = join(before.right, behind);
    return withMaxEnd(before);
  }
  behind.left = join(before, behind.left);
  return withMaxEnd(behind);
}

function withMaxEnd<Value>(node: Node<Value>): Node<Value> {
  let maxEnd = node.end;
  if (node.left !== undefined) maxEnd = laterEnd(maxEnd, node.left.maxEnd);
  if (node.right !== undefined) maxEnd = laterEnd(maxEnd, node.right.maxEnd);
  node.maxEnd = maxEnd;
  return node;
}

function laterEnd(a: End, b: End): End {
  if (a === undefined || b === undefined) return undefined;
  return a > b ? a : b;
}
