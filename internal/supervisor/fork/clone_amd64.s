#include "textflag.h"

// func clone(number, arg0, arg1 uintptr, first *call) (result uintptr)
TEXT ·clone(SB), NOSPLIT, $0-40
	MOVQ	arg0+8(FP), DI
	MOVQ	arg1+16(FP), SI
	MOVQ	first+24(FP), R12
	MOVQ	$0, DX
	MOVQ	$0, R10
	MOVQ	$0, R8
	MOVQ	number+0(FP), AX
	SYSCALL
	TESTQ	AX, AX
	JEQ	child
	MOVQ	AX, result+32(FP)
	RET
child:
	MOVQ	0(R12), AX
	MOVQ	8(R12), DI
	MOVQ	16(R12), SI
	MOVQ	24(R12), DX
	MOVQ	32(R12), R10
	SYSCALL
	MOVQ	AX, 40(R12)
	CMPQ	AX, $0xfffffffffffff001
	JCS	next // no error
	MOVQ	48(R12), BX
	TESTQ	BX, BX
	JEQ	next // the call may fail
	MOVQ	BX, R12
	JMP	child
next:
	ADDQ	$56, R12
	JMP	child
