package rpc

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
)

// materialize reserves memory for a result and loads it completely: it reads each Text into a string, and makes
// all calls of a multicall.
func (t *Table) materialize(ctx context.Context, value any) (any, error) {
	if all, ok := value.(lazyResults); ok {
		return t.collectResults(ctx, all)
	}
	defer closeTexts(value)
	if t.budget.takePrepaid(ctx) == 0 {
		if err := t.Reserve(ctx, estimateMemory(value)); err != nil {
			return nil, err
		}
	}
	return readTexts(value)
}

// collectResults gathers the results of a multicall in a slice. Once they grow large, it reserves the maximum
// in one step. Two requests that reserved memory bit by bit could end up waiting for each other.
func (t *Table) collectResults(ctx context.Context, all lazyResults) (_ any, err error) {
	list, size := []any{}, int64(0)
	for value := range all {
		before := size
		size += estimateMemory(value)
		if before <= maxUncounted && size > maxUncounted {
			err = t.Reserve(ctx, maxResults-t.budget.takePrepaid(ctx))
		}
		if size > maxResults {
			err = NewFault(Busy, fmt.Sprintf("the results of one %s are limited to %s: make fewer calls at once",
				multicall,
				formatSize(maxResults)))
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

// readTexts replaces each Text in value with a string that holds its content.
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
		v.Close() // The error does not matter, because the text was only read.
	case []any:
		for _, item := range v {
			if text, ok := item.(Text); ok {
				text.Close()
			}
		}
	}
}

// Reserve reserves n bytes of the table's memory budget for the request of ctx, and waits up to 30 seconds for
// them. The reservation ends with ctx, that is, when the HTTP handler returns. The error is either a BUSY fault
// that names the limit, or ctx's error.
//
// Reserve does nothing if n is at most 512 KiB, or if ctx does not come from an HTTP server.
func (t *Table) Reserve(ctx context.Context, n int64) error {
	if !isCounted(ctx, n) {
		return nil
	}
	if err := t.budget.reserve(ctx, n); err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { t.budget.release(n) })
	return nil
}

// ReserveResult is like [Table.Reserve], for a method that is about to build a result of size bytes. It lets
// the method fail before it allocates the memory. The reservation includes room for the encoded result, and
// [Table.Call] does not repeat it.
func (t *Table) ReserveResult(ctx context.Context, size int64) error {
	// The copies are the result, its generic form, and the encoded response, whose buffer grows by doubling.
	const copies = 4
	n := copies * size
	if !isCounted(ctx, n) {
		return nil
	}
	if err := t.Reserve(ctx, n); err != nil {
		return err
	}
	t.budget.addPrepaid(ctx, n)
	return nil
}

// isCounted reports whether an allocation of n bytes for the request of ctx counts towards the memory budget.
func isCounted(ctx context.Context, n int64) bool {
	return n > maxUncounted && ctx.Done() != nil && ctx.Value(http.ServerContextKey) != nil
}

// estimateMemory estimates the bytes that a value and its encoding take together.
func estimateMemory(value any) int64 {
	switch v := value.(type) {
	case Text:
		return sizeWithEncoding(v.Size())
	case string:
		return sizeWithEncoding(int64(len(v)))
	case []any:
		sum := int64(0)
		for _, item := range v {
			sum += estimateMemory(item)
		}
		return sum
	case Map:
		sum := int64(0)
		for _, member := range v {
			sum += estimateMemory(member.Value)
		}
		return sum
	}
	if list := reflect.ValueOf(value); list.Kind() == reflect.Slice {
		// stringBytes estimates the size of the strings that each element points to.
		const stringBytes = 32
		return 5 * int64(list.Len()) * (int64(list.Type().Elem().Size()) + stringBytes)
	}
	return 0
}

// sizeWithEncoding estimates the bytes that a string and its encoding take together. Escaping adds about an
// eighth.
func sizeWithEncoding(size int64) int64 { return 2*size + size/8 }
