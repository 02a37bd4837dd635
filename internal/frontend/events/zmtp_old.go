package events

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// This file implements ZMTP 2.0 (ZeroMQ RFC 15; libzmq 3, JeroMQ 0.3) and ZMTP 1.0 (RFC 13; libzmq 2). Neither
// has commands. Each peer first sends its identity, which is ignored here.

// The socket types of ZMTP 2.0.
const (
	typePub  = 1
	typeSub  = 2
	typeXSub = 10
)

const maxIdentity = 255

// handshakeV1 completes a ZMTP 1.0 handshake by skipping the client's identity; size includes the flags byte.
// These clients read our signature as an identity, and filter messages themselves.
func handshakeV1(conn io.Reader, size uint64, flags byte) (dialect, error) {
	if size == 0 || size > 1+maxIdentity || flags != 0 {
		return dialect{}, errors.New("not ZMTP")
	}
	_, err := io.CopyN(io.Discard, conn, int64(size)-1)
	return dialect{form: oldPub, read: readOldFrame, everything: true}, unexpectedEOF(err)
}

// handshakeV2 completes a ZMTP 2.0 handshake. Revision 0 uses the 2.0 greeting with 1.0 frames.
func handshakeV2(conn io.ReadWriter, revision byte) (dialect, error) {
	d := dialect{form: pub, read: readFrame}
	identity := []byte{0, 0}
	if revision == 0 {
		d = dialect{form: oldPub, read: readOldFrame}
		identity = []byte{1, 0}
	}
	if _, err := conn.Write(append([]byte{typePub}, identity...)); err != nil {
		return dialect{}, err
	}
	var socketType [1]byte
	if _, err := io.ReadFull(conn, socketType[:]); err != nil {
		return dialect{}, unexpectedEOF(err)
	}
	if t := socketType[0]; t != typeSub && t != typeXSub {
		return dialect{}, fmt.Errorf("socket type must be SUB or XSUB, not %d", t)
	}
	_, err := d.read(conn)
	return d, unexpectedEOF(err)
}

// encodeOldMessage returns a message of two frames for ZMTP 1.0.
func encodeOldMessage(header string, body []byte) []byte {
	b := make([]byte, 0, 2+len(header)+10+len(body))
	return appendOldFrame(appendOldFrame(b, flagMore, []byte(header)), 0, body)
}

func appendOldFrame(b []byte, flags byte, body []byte) []byte {
	if size := 1 + len(body); size < 0xff {
		b = append(b, byte(size))
	} else {
		b = binary.BigEndian.AppendUint64(append(b, 0xff), uint64(size))
	}
	return append(append(b, flags), body...)
}

// readOldFrame reads a frame of ZMTP 1.0.
func readOldFrame(r io.Reader) (frame, error) {
	var head [9]byte
	if _, err := io.ReadFull(r, head[:1]); err != nil {
		return frame{}, err
	}
	size := uint64(head[0])
	if head[0] == 0xff {
		if _, err := io.ReadFull(r, head[1:]); err != nil {
			return frame{}, unexpectedEOF(err)
		}
		size = binary.BigEndian.Uint64(head[1:])
	}
	switch {
	case size == 0:
		return frame{}, errFrame
	case size > maxFrame:
		return frame{}, errTooLong
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return frame{}, unexpectedEOF(err)
	}
	return frame{data: body[1:]}, nil
}
