package control

import (
	"sync"
)

// maxParallelCalls limits the number of concurrent requests of one command.
const maxParallelCalls = 32

// InParallel calls do with each index below n, with at most maxParallelCalls calls at a time, and waits for them.
func InParallel(n int, do func(i int)) {
	slots := make(chan struct{}, maxParallelCalls)
	var calls sync.WaitGroup
	for i := range n {
		slots <- struct{}{}
		calls.Go(func() {
			do(i)
			<-slots
		})
	}
	calls.Wait()
}
