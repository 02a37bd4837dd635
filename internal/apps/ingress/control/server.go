package control

import (
	"context"
	"net"
	"sync"
)

// A Handler performs a request. Serve closes the received sockets when the Handler returns, and the returned sockets
// when it has sent them.
type Handler func(ctx context.Context, req Request, sockets []Socket) (Response, []Socket, error)

// Serve is the ingress's end of a control connection. It handles requests concurrently until the connection ends, and
// then closes conn. It returns when all handlers have returned.
func Serve(conn *net.UnixConn, handle Handler) {
	var (
		handlers sync.WaitGroup
		writeMu  sync.Mutex
		cancels  sync.Map // cancels maps the ID of each open request to its context.CancelFunc.
	)
	connCtx, cancelAll := context.WithCancel(context.Background())
	defer handlers.Wait()
	defer cancelAll()
	defer conn.Close()
	for {
		var req Request
		received, err := readMessage(conn, requestLimit, &req)
		if err != nil {
			return
		}
		if req.Op == Cancel {
			CloseSockets(received...)
			if cancel, isOpen := cancels.Load(req.ID); isOpen {
				cancel.(context.CancelFunc)()
			}
			continue
		}
		ctx, cancel := context.WithCancel(connCtx)
		cancels.Store(req.ID, cancel)
		handlers.Go(func() {
			defer cancel()
			defer cancels.Delete(req.ID)
			response, returned, err := handle(ctx, req, received)
			CloseSockets(received...)
			defer CloseSockets(returned...)
			response.ID = req.ID
			if err != nil {
				response.Error = err.Error()
			}
			writeMu.Lock()
			defer writeMu.Unlock()
			if writeMessage(conn, response, returned) != nil {
				conn.Close()
			}
		})
	}
}
