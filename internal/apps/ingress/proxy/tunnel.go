package proxy

import "io"

// quietBufferSize is the buffer with which each direction of a tunnel waits for its next message.
const quietBufferSize = 1 << 10

// A tunnel is the connection to a replica after a switch of protocols, as for a WebSocket. Its methods replace the two
// buffers of 32 KiB that io.Copy in ReverseProxy would hold for as long as the connection is open.
type tunnel struct {
	io.ReadWriteCloser
	buffers *bufferPool
}

func (t tunnel) WriteTo(client io.Writer) (int64, error)  { return t.relay(client, t.ReadWriteCloser) }
func (t tunnel) ReadFrom(client io.Reader) (int64, error) { return t.relay(t.ReadWriteCloser, client) }

// relay is like io.Copy, but holds a large buffer only while the reads fill their buffers.
func (t tunnel) relay(dst io.Writer, src io.Reader) (total int64, err error) {
	quiet := make([]byte, quietBufferSize)
	isBusy := false
	for err == nil {
		buffer := quiet
		if isBusy {
			buffer = t.buffers.Get()
		}
		var n int
		n, err = src.Read(buffer)
		if n > 0 {
			written, writeErr := dst.Write(buffer[:n])
			total += int64(written)
			if writeErr != nil {
				return total, writeErr
			}
		}
		if isBusy {
			t.buffers.Put(buffer)
		}
		isBusy = n == len(buffer)
	}
	if err == io.EOF {
		return total, nil
	}
	return total, err
}
