#include "textflag.h"

// func clone(number, arg0, arg1 uintptr, first *call) (result uintptr)
TEXT ·clone(SB), NOSPLIT, $0-20
	MOVW	arg0+4(FP), R0
	MOVW	arg1+8(FP), R1
	MOVW	first+12(FP), R8
	MOVW	$0, R2
	MOVW	$0, R3
	MOVW	$0, R4
	MOVW	number+0(FP), R7
	SWI	$0
	CMP	$0, R0
	BEQ	child
	MOVW	R0, result+16(FP)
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
	BEQ	next // the call may fail
	MOVW	R1, R8
	B	child
next:
	ADD	$28, R8
	B	child
