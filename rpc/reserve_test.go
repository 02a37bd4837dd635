package rpc

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
)

func TestReserveResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table *Table
		table, err := NewTable(Method{
			Name: "list.make", Doc: "Make a list.", Access: Read,
			Params: []Param{{Name: "size", Kind: Int, Doc: "bytes"}},
			Result: Result{Kind: Array, Doc: "the list", Type: []int(nil)},
			Fn: func(ctx context.Context, a Args) (any, error) {
				if err := table.ReserveResult(ctx, a.Int64(0)); err != nil {
					return nil, err
				}
				return make([]int, 100_000), nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, endRequest := context.WithCancel(context.WithValue(t.Context(), http.ServerContextKey, &http.Server{}))
		defer endRequest()

		if _, err := table.Call(ctx, "list.make", []any{maxReservedForLarge}); err == nil || AsFault(err).Code != Busy {
			t.Errorf("a result above the limit: got %v, want BUSY", err)
		}
		// This result needs the maximum reservation of one request, so reserving it twice would fail.
		if _, err := table.Call(ctx, "list.make", []any{maxReservedForLarge / 4}); err != nil {
			t.Errorf("a result at the limit: %v", err)
		}
		endRequest()
		synctest.Wait()
		if table.budget.reserved != 0 || len(table.budget.prepaid) != 0 {
			t.Errorf("after the request, %d bytes are held and %v are prepaid", table.budget.reserved,
				table.budget.prepaid)
		}
	})
}
