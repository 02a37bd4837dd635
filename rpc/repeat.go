package rpc

import (
	"bytes"
	"reflect"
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
	document, again := r.find(list)
	if document != nil {
		if a.b = append(a.b, document...); a.hold() {
			return nil
		}
		a.b = a.b[:0] // a slow client must not hold a document that no budget counts
	}
	if err := a.reply(value); err != nil || a.begun {
		return err
	}
	sent := &sentList{list: list}
	if again {
		sent.document = bytes.Clone(a.b)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last = weak.Make(sent)
	return nil
}

// find reports whether the list is the last one that was sent, and returns its document if that was kept.
func (r *repeats) find(list reflect.Value) (document []byte, again bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := r.last.Value()
	if last == nil || last.list.Type() != list.Type() || last.list.Len() != list.Len() || last.list.UnsafePointer() != list.UnsafePointer() {
		return nil, false
	}
	return last.document, true
}
