#include "textflag.h"

// func clone(number, flags, size uintptr, living *uint32, first *call) (result uintptr)
TEXT ·clone(SB), NOSPLIT, $0-24
	MOVW	flags+4(FP), R0
	MOVW	living+12(FP), R4
	MOVW	first+16(FP), R8
	MOVW	size+8(FP), R1
	MOVW	$0, R2
	MOVW	$0, R3
	MOVW	number+0(FP), R7
	SWI	$0
	CMP	$0, R0
	BEQ	child
	MOVW	R0, result+20(FP)
	RET
child:
	MOVW	0(R8), R7
	MOVW	4(R8), R0
	MOVW	8(R8), R1
	MOVW	12(R8), R2
	MOVW	16(R8), R3
	SWI	$0
	MOVW	R0, 20(R8)
	MOVW	$0xfffff001, R5
	CMP	R5, R0
	BCC	next // no error
	MOVW	24(R8), R1
	CMP	$0, R1
	BEQ	next // a harmless one
	MOVW	R1, R8
	B	child
next:
	ADD	$28, R8
	B	child
