package cluster

import "slices"

// A ListChange describes a list as pieces of its previous value and new items. Its size depends on how much has
// changed, and not on the length of the list. An empty ListChange describes an empty list.
type ListChange[T comparable] []ListPiece[T]

// A ListPiece stands for Count items of the previous list, beginning at index From, followed by the items in Added.
type ListPiece[T comparable] struct {
	From  int `json:"from,omitempty"`
	Count int `json:"count,omitempty"`
	Added []T `json:"added,omitempty"`
}

// diffLists returns the change that turns before into after.
func diffLists[T comparable](before, after []T) ListChange[T] {
	return diffListsByKey(before, after, func(item T) T { return item })
}

// diffListsByKey is like diffLists, and looks for each item by its key. A map would allocate a large item as a key.
func diffListsByKey[T, K comparable](before, after []T, keyOf func(T) K) ListChange[T] {
	var (
		change  ListChange[T]
		indexOf map[K]int // indexOf is built at the first difference, because most lists have none.
		next    int       // next is the index in before that would extend the last piece.
	)
	for _, item := range after {
		index, isKept := next, next < len(before) && before[next] == item
		if !isKept {
			if indexOf == nil {
				indexOf = indexItems(before, keyOf)
			}
			index, isKept = indexOf[keyOf(item)]
			isKept = isKept && before[index] == item
		}
		if isKept {
			change = change.keep(index)
			next = index + 1
		} else {
			change = change.add(item)
		}
	}
	return change
}

func indexItems[T any, K comparable](list []T, keyOf func(T) K) map[K]int {
	indexOf := make(map[K]int, len(list))
	for i, item := range list {
		indexOf[keyOf(item)] = i
	}
	return indexOf
}

// keep appends the item at an index of the previous list.
func (c ListChange[T]) keep(index int) ListChange[T] {
	if len(c) > 0 {
		if last := &c[len(c)-1]; last.Added == nil && last.From+last.Count == index {
			last.Count++
			return c
		}
	}
	return append(c, ListPiece[T]{From: index, Count: 1})
}

// add appends a new item.
func (c ListChange[T]) add(item T) ListChange[T] {
	if len(c) == 0 {
		c = append(c, ListPiece[T]{})
	}
	last := &c[len(c)-1]
	last.Added = append(last.Added, item)
	return c
}

// applyTo replaces *list with the list that the change describes, and does not modify the old slice. It returns false
// if the change refers to items that the list does not have.
func (c ListChange[T]) applyTo(list *[]T) bool {
	before := *list
	parts := make([][]T, 0, 2*len(c))
	for _, piece := range c {
		if piece.From < 0 || piece.Count < 0 || piece.Count > len(before)-piece.From {
			return false
		}
		parts = append(parts, before[piece.From:piece.From+piece.Count], piece.Added)
	}
	if len(c) == 1 && len(c[0].Added) == 0 {
		*list = slices.Clip(parts[0]) // A single piece of the old list needs no copy.
	} else {
		*list = slices.Concat(parts...)
	}
	return true
}
