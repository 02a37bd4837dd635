package main

import "encoding/binary"

const (
	etherTypeOffset = 12
	etherHeaderSize = 14
	etherTypeIPv4   = 0x0800
	maxFrameSize    = etherHeaderSize + 1500

	ipProtocolOffset = 9
	minIPHeaderSize  = 20
	protocolTCP      = 6
)

// A packet is an IPv4 packet of at least minIPHeaderSize bytes.
type packet []byte

// parseFrame returns the packet in an Ethernet frame, or false if the frame carries another protocol.
func parseFrame(frame []byte) (packet, bool) {
	if len(frame) < etherHeaderSize+minIPHeaderSize {
		return nil, false
	}
	return frame[etherHeaderSize:], binary.BigEndian.Uint16(frame[etherTypeOffset:]) == etherTypeIPv4
}

// tcpDestination returns the destination port, or 0 if the packet does not carry TCP.
func (p packet) tcpDestination() uint16 {
	headerSize := int(p[0]&0x0f) * 4
	if p[ipProtocolOffset] != protocolTCP || len(p) < headerSize+4 {
		return 0
	}
	return binary.BigEndian.Uint16(p[headerSize+2:])
}
