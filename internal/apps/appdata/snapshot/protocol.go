package snapshot

// MaxBody limits the requests and responses between a Sender and a Receiver, in bytes.
const MaxBody = 2 << 20

// A request is a sequence of instructions. Each instruction has three fields of a record: one of these operations, a
// number and a string. The response is the result of the last instruction.
//
// A sender begins with opQuery, and fetches the index unless its cache has the same sum. It then makes one or several
// passes. A pass lists the differences from the receiver's index in the order of their paths. Both sides derive the
// next index, the receiver from the blocks that it has written. Equal sums thus verify all entries and all content.
const (
	opQuery  = 1 // The result is the sum of the receiver's index. It is zero if there is no index.
	opFetch  = 2 // The result is a part of the index that begins at the number. It is empty at the end.
	opPut    = 3 // The string is a new or changed entry, without hashes.
	opBlock  = 4 // The string is the block with the number, in the last entry. An empty string stands for zeros.
	opDelete = 5 // The string is the path of an entry that no longer exists.
	opEnd    = 6 // The pass ends, and the string is the sum of the next index. Another pass will follow.
	opCommit = 7 // This is like opEnd, but completes the transfer.
)

func (r record) addInstruction(op, number int64, data []byte) record {
	return r.addNumber(op).addNumber(number).addBytes(data)
}
