package events

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
)

// This file implements the ZeroMQ wire protocol ZMTP 3.0 (RFC 23) with the NULL mechanism, plus the
// subscriptions and heartbeats of 3.1 (RFC 37). Older versions are in zmtp_old.go.

// maxFrame is the maximum size of an incoming frame, which is a READY command or a subscription.
const maxFrame = 8 << 10

const (
	greetingSize  = 64
	signatureSize = 10
	revision      = 3
	mechanismSize = 20
)

// The flags of a frame.
const (
	flagMore = 1 << iota
	flagLong
	flagCommand

	flagsKnown = 1<<iota - 1
)

var (
	errFrame   = errors.New("malformed frame")
	errTooLong = errors.New("frame is too long")
)

// encodeMessage returns a message of two frames.
func encodeMessage(header string, body []byte) []byte {
	b := make([]byte, 0, 2+len(header)+9+len(body))
	b = appendFrame(b, flagMore, []byte(header))
	return appendFrame(b, 0, body)
}

func appendFrame(b []byte, flags byte, body []byte) []byte {
	if len(body) <= 0xff {
		b = append(b, flags, byte(len(body)))
	} else {
		b = append(b, flags|flagLong)
		b = binary.BigEndian.AppendUint64(b, uint64(len(body)))
	}
	return append(b, body...)
}

// appendCommand appends a command frame: the name with its length, and the data.
func appendCommand(b []byte, name string, data []byte) []byte {
	body := make([]byte, 0, 1+len(name)+len(data))
	body = append(body, byte(len(name)))
	body = append(body, name...)
	return appendFrame(b, flagCommand, append(body, data...))
}

// frame is a frame received from a client. The field command is empty for a message frame.
type frame struct {
	command string
	data    []byte
}

func readFrame(r io.Reader) (frame, error) {
	var head [9]byte
	if _, err := io.ReadFull(r, head[:2]); err != nil {
		return frame{}, err
	}
	flags, size := head[0], uint64(head[1])
	if flags&^flagsKnown != 0 || flags&flagCommand != 0 && flags&flagMore != 0 {
		return frame{}, errFrame
	}
	if flags&flagLong != 0 {
		if _, err := io.ReadFull(r, head[2:]); err != nil {
			return frame{}, unexpectedEOF(err)
		}
		size = binary.BigEndian.Uint64(head[1:])
	}
	if size > maxFrame {
		return frame{}, errTooLong
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return frame{}, unexpectedEOF(err)
	}
	if flags&flagCommand == 0 {
		return frame{data: body}, nil
	}
	name, data, ok := cutShort(body)
	if !ok || len(name) == 0 {
		return frame{}, errFrame
	}
	return frame{command: string(name), data: data}, nil
}

// unexpectedEOF converts io.EOF to io.ErrUnexpectedEOF, for reads in the middle of a frame or handshake.
func unexpectedEOF(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// cutShort splits a field with a one-byte length prefix off the start of b.
func cutShort(b []byte) (short, rest []byte, ok bool) {
	if len(b) == 0 || len(b) < 1+int(b[0]) {
		return nil, nil, false
	}
	n := 1 + int(b[0])
	return b[1:n], b[n:], true
}

// dialect describes the ZMTP version that was negotiated with a client.
type dialect struct {
	form       wireFormat
	read       func(io.Reader) (frame, error)
	everything bool // set if the client sends no subscriptions and gets all messages
}

// handshake performs the handshake of a PUB socket. Any error other than an I/O error means an unsupported
// client. Older clients send a shorter greeting and then wait, so the greeting is exchanged in stages.
func handshake(conn io.ReadWriter) (dialect, error) {
	ours := greeting()
	if _, err := conn.Write(ours[:signatureSize]); err != nil {
		return dialect{}, err
	}
	var b [greetingSize]byte
	if _, err := io.ReadFull(conn, b[:2]); err != nil {
		return dialect{}, err
	}
	if b[0] != 0xff {
		return handshakeV1(conn, uint64(b[0]), b[1])
	}
	if _, err := io.ReadFull(conn, b[2:signatureSize]); err != nil {
		return dialect{}, unexpectedEOF(err)
	}
	if flags := b[signatureSize-1]; flags&1 == 0 {
		return handshakeV1(conn, binary.BigEndian.Uint64(b[1:]), flags)
	}
	if _, err := conn.Write(ours[signatureSize : signatureSize+1]); err != nil {
		return dialect{}, err
	}
	if _, err := io.ReadFull(conn, b[signatureSize:signatureSize+1]); err != nil {
		return dialect{}, unexpectedEOF(err)
	}
	if b[signatureSize] < revision {
		return handshakeV2(conn, b[signatureSize])
	}
	if _, err := conn.Write(ours[signatureSize+1:]); err != nil {
		return dialect{}, err
	}
	if _, err := io.ReadFull(conn, b[signatureSize+1:]); err != nil {
		return dialect{}, unexpectedEOF(err)
	}
	mechanism := string(bytes.TrimRight(b[signatureSize+2:signatureSize+2+mechanismSize], "\x00"))
	if mechanism != "NULL" {
		return dialect{}, fmt.Errorf("security mechanism %q is not supported", mechanism)
	}
	return dialect{form: pub, read: readFrame}, exchangeReady(conn)
}

// greeting returns the server's greeting: signature, version 3.0, mechanism, as-server flag (0) and padding.
// Minor version 0 makes libzmq use the older subscription format, which all versions support.
func greeting() []byte {
	b := make([]byte, greetingSize)
	b[0], b[8], b[9], b[signatureSize] = 0xff, 1, 0x7f, revision
	copy(b[signatureSize+2:], "NULL")
	return b
}

// exchangeReady completes a ZMTP 3 handshake by exchanging READY commands.
func exchangeReady(conn io.ReadWriter) error {
	if _, err := conn.Write(appendCommand(nil, "READY", property("Socket-Type", "PUB"))); err != nil {
		return err
	}
	f, err := readFrame(conn)
	if err != nil {
		return unexpectedEOF(err)
	}
	if err := checkReady(f); err != nil {
		reason := err.Error()
		conn.Write(appendCommand(nil, "ERROR", append([]byte{byte(len(reason))}, reason...)))
		return err
	}
	return nil
}

// checkReady validates the first command of a client. Its error texts must fit into the 255 bytes of an ERROR
// command.
func checkReady(f frame) error {
	switch f.command {
	case "READY":
	case "ERROR":
		return errors.New("refused by the client")
	default:
		return errors.New("READY is expected")
	}
	socketType, ok := findProperty(f.data, "Socket-Type")
	switch {
	case !ok:
		return errors.New("malformed properties")
	case socketType != "SUB" && socketType != "XSUB":
		return errors.New("socket type must be SUB or XSUB")
	}
	return nil
}

func property(name, value string) []byte {
	b := append([]byte{byte(len(name))}, name...)
	b = binary.BigEndian.AppendUint32(b, uint32(len(value)))
	return append(b, value...)
}

// findProperty returns a property of a READY command, or "" if it is absent. Names are case-insensitive. The
// result ok is false if b is malformed.
func findProperty(b []byte, wanted string) (value string, ok bool) {
	for len(b) > 0 {
		name, rest, ok := cutShort(b)
		if !ok || len(rest) < 4 {
			return "", false
		}
		size := binary.BigEndian.Uint32(rest)
		rest = rest[4:]
		if uint64(size) > uint64(len(rest)) {
			return "", false
		}
		if strings.EqualFold(string(name), wanted) {
			value = string(rest[:size])
		}
		b = rest[size:]
	}
	return value, true
}
