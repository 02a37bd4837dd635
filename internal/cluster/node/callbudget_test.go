package node

import (
	"context"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

func TestLargeResponsesShareOneBudget(t *testing.T) {
	reserved := int64(0)
	budget := &responseBudget{reserve: func(n int64) error {
		reserved += n
		return nil
	}}
	ctx := context.WithValue(t.Context(), responseBudgetKey{}, budget)
	read := func(size int) error {
		response, err := readResponse(ctx, strings.NewReader(strings.Repeat("x", size)))
		if err == nil && len(response) != size {
			t.Errorf("got %d bytes, want %d", len(response), size)
		}
		return err
	}
	if err := read(responseStep - 1); err != nil || reserved != 0 {
		t.Errorf("a small response: got %v, with %d bytes reserved", err, reserved)
	}
	if err := read(3*responseStep + 1); err != nil || reserved != 6*responseStep {
		t.Errorf("a large response: got %v, with %d bytes reserved", err, reserved)
	}
	budget.used.Store(maxReservedResponses - responseStep)
	if err := read(3 * responseStep); err == nil || rpc.AsFault(err).Code != rpc.Busy {
		t.Errorf("beyond the limit: got %v, want BUSY", err)
	}
}
