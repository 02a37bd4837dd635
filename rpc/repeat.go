package rpc

import (
	"bytes"
	"reflect"
	"slices"
	"sync"
	"weak"
)

// repeats keeps the document of a list that an Immutable method returns again and again. The next garbage collection frees it.
type repeats struct {
	mu   sync.Mutex
	last weak.Pointer[sentList]
}

// sentList is immutable. It holds the list, so no other list can have the same address.
type sentList struct {
	list     reflect.Value
	document []byte // nil until the list comes a second time: a copy would only slow a single caller down
}

// reply is [answer.reply] for the value of an Immutable method.
func (r *repeats) reply(a *answer, value any) error {
	list := reflect.ValueOf(value)
	if list.Kind() != reflect.Slice {
		return a.reply(value)
	}
	last := r.find(list)
	if last != nil && last.document != nil {
		for piece := range slices.Chunk(last.document, pieceSize) {
			a.b = append(a.b, piece...)
			if err := a.pass(); err != nil {
				return err
			}
		}
		return nil
	}
	if err := a.reply(value); err != nil || a.begun {
		return err
	}
	sent := &sentList{list: list}
	if last != nil {
		sent.document = bytes.Clone(a.b)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last = weak.Make(sent)
	return nil
}

// find returns the last list that was sent if it is this one, else nil.
func (r *repeats) find(list reflect.Value) *sentList {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := r.last.Value()
	if last == nil || last.list.Type() != list.Type() || last.list.Len() != list.Len() || last.list.UnsafePointer() != list.UnsafePointer() {
		return nil
	}
	return last
}
