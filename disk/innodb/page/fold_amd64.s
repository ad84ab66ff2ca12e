#include "textflag.h"

// One step of Fold in each of the eight lanes. X is the byte that was extracted from Y4.
// f = (((f ^ c ^ first) << 8) + f) ^ second + c
#define STEP \
	VPXOR   Y5, Y2, Y6; \
	VPXOR   Y6, Y0, Y6; \
	VPSLLD  $8, Y6, Y6; \
	VPADDD  Y0, Y6, Y6; \
	VPXOR   Y3, Y6, Y6; \
	VPADDD  Y5, Y6, Y0

// func foldEight(pages *[8]*byte, n int, sums *[8]uint32)
// Y0 holds the sums, Y1 a mask of the lowest byte, Y2 and Y3 the constants, and Y4 four bytes of
// each page.
TEXT ·foldEight(SB), NOSPLIT, $0-24
	MOVQ pages+0(FP), AX
	MOVQ n+8(FP), R11
	MOVQ 0(AX), BX
	MOVQ 8(AX), CX
	MOVQ 16(AX), DX
	MOVQ 24(AX), SI
	MOVQ 32(AX), DI
	MOVQ 40(AX), R8
	MOVQ 48(AX), R9
	MOVQ 56(AX), R10

	MOVL         $0xff, R12
	VMOVD        R12, X1
	VPBROADCASTD X1, Y1
	MOVL         $1653893711, R12
	VMOVD        R12, X2
	VPBROADCASTD X2, Y2
	MOVL         $1463735687, R12
	VMOVD        R12, X3
	VPBROADCASTD X3, Y3
	VPXOR        Y0, Y0, Y0
	XORQ         AX, AX

loop:
	VMOVD       (BX)(AX*1), X4
	VPINSRD     $1, (CX)(AX*1), X4, X4
	VPINSRD     $2, (DX)(AX*1), X4, X4
	VPINSRD     $3, (SI)(AX*1), X4, X4
	VMOVD       (DI)(AX*1), X7
	VPINSRD     $1, (R8)(AX*1), X7, X7
	VPINSRD     $2, (R9)(AX*1), X7, X7
	VPINSRD     $3, (R10)(AX*1), X7, X7
	VINSERTI128 $1, X7, Y4, Y4

	VPAND  Y1, Y4, Y5
	STEP
	VPSRLD $8, Y4, Y5
	VPAND  Y1, Y5, Y5
	STEP
	VPSRLD $16, Y4, Y5
	VPAND  Y1, Y5, Y5
	STEP
	VPSRLD $24, Y4, Y5
	STEP

	ADDQ $4, AX
	CMPQ AX, R11
	JLT  loop

	MOVQ    sums+16(FP), AX
	VMOVDQU Y0, (AX)
	VZEROUPPER
	RET
