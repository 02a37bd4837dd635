// Package delta transfers a file to a receiver that has a similar one, the base. The client and the nodes use it for
// the archives of versions. A transfer has three steps:
//
//  1. The receiver calls ReadBase, and sends the result of Base.Signature.
//  2. The sender calls ReadSignature, and writes the whole new file to a Writer. The Writer's output is the delta.
//  3. The receiver passes the delta to Base.Rebuild, which writes the new file byte for byte and verifies its SHA-256.
//
// The receiver need not keep anything between the steps, because ReadBase gives the same result for the same bytes.
// Damage to the base does no harm before step 1: the damaged parts match nothing, so they travel. If the base changes
// later, or two short hashes collide, Rebuild returns ErrMismatch, and the sender must send the whole file.
//
// Both sides cut their file into chunks at places that depend only on the content, and neither decompresses it. Any
// file can thus be sent, but the saving depends on its format. Package archive compresses each tar header and each
// file by itself, so only the changed headers and files travel. Plain tar and zip archives also share their long
// unchanged stretches. An archive that was compressed as a whole shares next to nothing, until archive.Repack has
// converted it.
//
// # Format
//
// A signature is the line "supvisors signature 1", and the first 6 bytes of the SHA-256 of each chunk of the base.
// A delta is the line "supvisors delta 1", and a sequence of instructions, whose numbers are unsigned varints:
//
//	'c' FIRST COUNT  copies COUNT consecutive chunks of the base, which are numbered from 0
//	'l' SIZE BYTES   adds literal bytes
//	'e' SUM          ends the delta with the 32 bytes of the new file's SHA-256
package delta
