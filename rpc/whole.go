package rpc

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
)

// whole returns a value that is complete, when there is room for it: with strings in the place of Texts, and all results of a multicall.
func (t *Table) whole(ctx context.Context, value any) (any, error) {
	if all, ok := value.(results); ok {
		return t.collect(ctx, all)
	}
	defer closeTexts(value)
	if t.held.takePrepaid(ctx) == 0 {
		if err := t.Reserve(ctx, weight(value)); err != nil {
			return nil, err
		}
	}
	return readTexts(value)
}

// collect makes a list of results. What many of them take is reserved at once: two callers must not wait for each other.
func (t *Table) collect(ctx context.Context, all results) (_ any, err error) {
	list, size := []any{}, int64(0)
	for value := range all {
		before := size
		size += weight(value)
		if before <= uncounted && size > uncounted {
			err = t.Reserve(ctx, maxResults-t.held.takePrepaid(ctx))
		}
		if size > maxResults {
			err = NewFault(Busy, fmt.Sprintf("the results of one %s may take %s: make fewer calls at once", multicall,
				inMiB(maxResults)))
		}
		if err == nil {
			value, err = readTexts(value)
		}
		if err != nil {
			return nil, err
		}
		list = append(list, value)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return list, nil
}

// readTexts puts strings in the place of the Texts of a value.
func readTexts(value any) (any, error) {
	switch v := value.(type) {
	case Text:
		var b strings.Builder
		b.Grow(int(v.Size()))
		_, err := io.Copy(&b, io.NewSectionReader(v, 0, v.Size()))
		return b.String(), err
	case []any:
		for i := range v {
			if _, ok := v[i].(Text); ok {
				text, err := readTexts(v[i])
				if err != nil {
					return nil, err
				}
				v[i].(Text).Close()
				v[i] = text
			}
		}
	}
	return value, nil
}

func closeTexts(value any) {
	switch v := value.(type) {
	case Text:
		v.Close() // it was only read
	case []any:
		for _, item := range v {
			if text, ok := item.(Text); ok {
				text.Close()
			}
		}
	}
}

// Reserve waits until a request may hold n bytes more, which it has until its handler returns. The error is a BUSY fault that names the limit, or the error
// of ctx. Only what an HTTP server does for a client is counted.
func (t *Table) Reserve(ctx context.Context, n int64) error {
	if !isCounted(ctx, n) {
		return nil
	}
	if err := t.held.take(ctx, n); err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { t.held.give(n) })
	return nil
}

// ReserveResult is Reserve for a method that is about to build a result of size bytes. The method thereby fails before
// it takes the memory. The reservation includes room for the encoded result, and [Table.Call] does not repeat it.
func (t *Table) ReserveResult(ctx context.Context, size int64) error {
	const copies = 4 // the result, a generic form of it, and a document that grows by doubling
	n := copies * size
	if !isCounted(ctx, n) {
		return nil
	}
	if err := t.Reserve(ctx, n); err != nil {
		return err
	}
	t.held.addPrepaid(ctx, n)
	return nil
}

// isCounted reports whether n bytes that the request of ctx holds count towards the budget.
func isCounted(ctx context.Context, n int64) bool {
	return n > uncounted && ctx.Done() != nil && ctx.Value(http.ServerContextKey) != nil
}

// weight estimates what a value takes, with the document that shows it.
func weight(value any) int64 {
	switch v := value.(type) {
	case Text:
		return documented(v.Size())
	case string:
		return documented(int64(len(v)))
	case []any:
		sum := int64(0)
		for _, item := range v {
			sum += weight(item)
		}
		return sum
	case Map:
		sum := int64(0)
		for _, member := range v {
			sum += weight(member.Value)
		}
		return sum
	}
	if list := reflect.ValueOf(value); list.Kind() == reflect.Slice {
		const texts = 32 // bytes that an item has of its own, beside the struct
		return 5 * int64(list.Len()) * (int64(list.Type().Elem().Size()) + texts)
	}
	return 0
}

// documented is what a text takes with its document, in which an eighth more is escaped.
func documented(size int64) int64 { return 2*size + size/8 }
