package node

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/supvisors/supvisors/rpc"
)

const (
	// responseStep is how many bytes of a response are read for each reservation. The first step needs none.
	responseStep = 1 << 20
	// maxReservedResponses limits the bytes of the responses for which one request reserves memory.
	maxReservedResponses = 64 << 20
)

// A responseBudget reserves the memory for the responses that peers send on behalf of one request.
type responseBudget struct {
	reserve func(n int64) error
	used    atomic.Int64
}

type responseBudgetKey struct{}

// WithResponseBudget returns a context in which [Node.Call] reserves the memory for large responses in table, until
// ctx ends. A call for which there is not enough memory fails with the fault BUSY.
func WithResponseBudget(ctx context.Context, table *rpc.Table) context.Context {
	budget := &responseBudget{reserve: func(n int64) error { return table.Reserve(ctx, n) }}
	return context.WithValue(ctx, responseBudgetKey{}, budget)
}

// readResponse reads the body of a call's response, within the budget of ctx if it has one.
func readResponse(ctx context.Context, body io.Reader) ([]byte, error) {
	body = io.LimitReader(body, maxCallResponse)
	budget, hasBudget := ctx.Value(responseBudgetKey{}).(*responseBudget)
	if !hasBudget {
		return io.ReadAll(body)
	}
	var response bytes.Buffer
	for {
		n, err := response.ReadFrom(io.LimitReader(body, responseStep))
		if err != nil || n < responseStep {
			return response.Bytes(), err
		}
		if budget.used.Add(responseStep) > maxReservedResponses {
			return nil, rpc.NewFault(rpc.Busy, fmt.Sprintf(
				"the results of all nodes together are limited to %d MiB: request less data at once", maxReservedResponses>>20))
		}
		// The memory is needed twice: for the body and for the decoded value.
		if err := budget.reserve(2 * responseStep); err != nil {
			return nil, err
		}
	}
}
