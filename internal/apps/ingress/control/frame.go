package control

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"net"

	"golang.org/x/sys/unix"
)

const (
	headerSize = 4
	// maxSockets is the number of sockets that a message can carry. The kernel closes further ones.
	maxSockets = 2
)

// A sizeLimit bounds the memory that a message needs. It limits the JSON values too, because three bytes can decode
// to a large struct.
type sizeLimit struct {
	bytes  uint32
	values int
}

var (
	requestLimit  = sizeLimit{bytes: 128 << 20, values: 8 << 20}
	responseLimit = sizeLimit{bytes: 4 << 20, values: 128 << 10}
)

var errTooLarge = errors.New("the message is too large")

// writeMessage sends a message with copies of the sockets. Calls for one connection must not overlap.
func writeMessage(conn *net.UnixConn, message any, sockets []Socket) error {
	body, err := json.Marshal(message)
	if err != nil {
		return err
	}
	var rights []byte
	if len(sockets) > 0 {
		fds := make([]int, len(sockets))
		for i, s := range sockets {
			fds[i] = int(s)
		}
		rights = unix.UnixRights(fds...)
	}
	frame := append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
	n, _, err := conn.WriteMsgUnix(frame, rights, nil)
	if err == nil && n < len(frame) {
		_, err = conn.Write(frame[n:])
	}
	return err
}

// readMessage decodes the next message. The caller owns the returned sockets.
func readMessage(conn *net.UnixConn, limit sizeLimit, message any) ([]Socket, error) {
	// Sockets arrive with the first byte. The kernel closes any that are attached to later bytes.
	header := make([]byte, headerSize)
	rights := make([]byte, unix.CmsgSpace(4*maxSockets))
	n, rightsSize, _, _, err := conn.ReadMsgUnix(header, rights)
	if err != nil {
		return nil, err
	}
	sockets := parseRights(rights[:rightsSize])
	if err := decodeFrame(io.MultiReader(bytes.NewReader(header[:n]), conn), limit, message); err != nil {
		CloseSockets(sockets...)
		return nil, err
	}
	return sockets, nil
}

func parseRights(data []byte) (sockets []Socket) {
	messages, _ := unix.ParseSocketControlMessage(data) // The kernel wrote the data.
	for _, m := range messages {
		fds, _ := unix.ParseUnixRights(&m) // Other kinds of messages have no descriptors.
		for _, fd := range fds {
			sockets = append(sockets, Socket(fd))
		}
	}
	return sockets
}

func decodeFrame(r io.Reader, limit sizeLimit, message any) error {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return err
	}
	if size > limit.bytes {
		return errTooLarge
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return err
	}
	if bytes.Count(body, []byte(",")) > limit.values {
		return errTooLarge
	}
	return json.Unmarshal(body, message)
}
