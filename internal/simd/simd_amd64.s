#include "textflag.h"

// Unless a comment says otherwise, n is a positive multiple of 64.

#define SPLAT32(value, x, y) \
	MOVL         $value, AX \
	VMOVD        AX, x      \
	VPBROADCASTD x, y

#define LOOP256(label, OP, first, second) \
label:                          \
	VMOVDQU (SI)(CX*1), Y0      \
	VMOVDQU 32(SI)(CX*1), Y1    \
	OP      first, Y0, Y0       \
	OP      second, Y1, Y1      \
	VMOVDQU Y0, (DI)(CX*1)      \
	VMOVDQU Y1, 32(DI)(CX*1)    \
	ADDQ    $64, CX             \
	CMPQ    CX, DX              \
	JB      label               \
	VZEROUPPER                  \
	RET

#define LOOP512(label, OP, operand) \
label:                          \
	VMOVDQU64 (SI)(CX*1), Z0    \
	OP        operand, Z0, Z0   \
	VMOVDQU64 Z0, (DI)(CX*1)    \
	ADDQ      $64, CX           \
	CMPQ      CX, DX            \
	JB        label             \
	VZEROUPPER                  \
	RET

// SUM256 adds the four words of Y0 into AX.
#define SUM256 \
	VEXTRACTI128 $1, Y0, X1 \
	VPADDQ       X1, X0, X0 \
	VPSRLDQ      $8, X0, X1 \
	VPADDQ       X1, X0, X0 \
	VMOVQ        X0, AX     \
	VZEROUPPER

// func combineAVX2(op Op, dst, a, b *byte, n int)
TEXT ·combineAVX2(SB), NOSPLIT, $0-40
	MOVQ     op+0(FP), AX
	MOVQ     dst+8(FP), DI
	MOVQ     a+16(FP), SI
	MOVQ     b+24(FP), BX
	MOVQ     n+32(FP), DX
	XORL     CX, CX
	CMPQ     AX, $1
	JB       and
	JE       or
	CMPQ     AX, $2
	JE       xor
	VPCMPEQB Y2, Y2, Y2
	LOOP256(not, VPXOR, Y2, Y2)
	LOOP256(and, VPAND, (BX)(CX*1), 32(BX)(CX*1))
	LOOP256(or, VPOR, (BX)(CX*1), 32(BX)(CX*1))
	LOOP256(xor, VPXOR, (BX)(CX*1), 32(BX)(CX*1))

// func combineAVX512(op Op, dst, a, b *byte, n int)
TEXT ·combineAVX512(SB), NOSPLIT, $0-40
	MOVQ       op+0(FP), AX
	MOVQ       dst+8(FP), DI
	MOVQ       a+16(FP), SI
	MOVQ       b+24(FP), BX
	MOVQ       n+32(FP), DX
	XORL       CX, CX
	CMPQ       AX, $1
	JB         and
	JE         or
	CMPQ       AX, $2
	JE         xor
	VPTERNLOGQ $0xff, Z2, Z2, Z2
	LOOP512(not, VPXORQ, Z2)
	LOOP512(and, VPANDQ, (BX)(CX*1))
	LOOP512(or, VPORQ, (BX)(CX*1))
	LOOP512(xor, VPXORQ, (BX)(CX*1))

// COUNT256 adds the number of ones in x to the four words of sum. It overwrites x and Y7.
#define COUNT256(x, sum) \
	VPSRLW  $4, x, Y7   \
	VPAND   Y9, x, x    \
	VPAND   Y9, Y7, Y7  \
	VPSHUFB x, Y8, x    \
	VPSHUFB Y7, Y8, Y7  \
	VPADDB  Y7, x, x    \
	VPSADBW Y10, x, x   \
	VPADDQ  x, sum, sum

// ADD3 is a carry-save adder. It adds the bits of a and b to those of sum, and leaves the carries in a. It overwrites b
// and Y7.
#define ADD3(sum, a, b) \
	VPXOR a, b, Y7     \
	VPAND b, a, a      \
	VPAND Y7, sum, b   \
	VPXOR Y7, sum, sum \
	VPOR  b, a, a

// ADD64 adds 64 bytes to the counters in Y11, and ADD128 and ADD256 continue with Y12 and Y13.
#define ADD64(offset, carry) \
	VMOVDQU offset(SI), carry     \
	VMOVDQU (offset+32)(SI), Y6   \
	ADD3(Y11, carry, Y6)

#define ADD128(offset, carry) \
	ADD64(offset, carry)   \
	ADD64((offset+64), Y5) \
	ADD3(Y12, carry, Y5)

#define ADD256(offset, carry) \
	ADD128(offset, carry)    \
	ADD128((offset+128), Y4) \
	ADD3(Y13, carry, Y4)

// func countAVX2(p *byte, n int, table *[16]byte) int
// This is the Harley-Seal method. Y11 to Y14 hold the digits of a 4-bit counter for each of the 256 bit positions, so
// only one vector of carries has to be counted for every 512 bytes.
TEXT ·countAVX2(SB), NOSPLIT, $0-32
	MOVQ           p+0(FP), SI
	MOVQ           n+8(FP), DX
	MOVQ           table+16(FP), DI
	VBROADCASTI128 (DI), Y8
	SPLAT32(0x0f0f0f0f, X9, Y9)
	VPXOR          Y10, Y10, Y10
	VPXOR          Y0, Y0, Y0
	CMPQ           DX, $512
	JB             rest
	VPXOR          Y11, Y11, Y11
	VPXOR          Y12, Y12, Y12
	VPXOR          Y13, Y13, Y13
	VPXOR          Y14, Y14, Y14

next:
	ADD256(0, Y2)
	ADD256(256, Y3)
	ADD3(Y14, Y2, Y3)
	COUNT256(Y2, Y0)
	ADDQ   $512, SI
	SUBQ   $512, DX
	CMPQ   DX, $512
	JAE    next
	VPADDQ Y0, Y0, Y0
	COUNT256(Y14, Y0)
	VPADDQ Y0, Y0, Y0
	COUNT256(Y13, Y0)
	VPADDQ Y0, Y0, Y0
	COUNT256(Y12, Y0)
	VPADDQ Y0, Y0, Y0
	COUNT256(Y11, Y0)
	TESTQ  DX, DX
	JZ     done

rest:
	VMOVDQU (SI), Y2
	COUNT256(Y2, Y0)
	ADDQ    $32, SI
	SUBQ    $32, DX
	JNZ     rest

done:
	SUM256
	MOVQ AX, ret+24(FP)
	RET

// func countAVX512(p *byte, n int) int
TEXT ·countAVX512(SB), NOSPLIT, $0-24
	MOVQ   p+0(FP), SI
	MOVQ   n+8(FP), DX
	VPXORQ Z0, Z0, Z0

next:
	VPOPCNTQ      (SI), Z1
	VPADDQ        Z1, Z0, Z0
	ADDQ          $64, SI
	SUBQ          $64, DX
	JNZ           next
	VEXTRACTI64X4 $1, Z0, Y1
	VPADDQ        Y1, Y0, Y0
	SUM256
	MOVQ          AX, ret+16(FP)
	RET

// func spanBlocks(p *byte, n int, word uint64) int
// It returns the offset of the first block that contains a different word, or n if there is none.
TEXT ·spanBlocks(SB), NOSPLIT, $0-32
	MOVQ         p+0(FP), SI
	MOVQ         n+8(FP), DX
	MOVQ         word+16(FP), AX
	VMOVQ        AX, X2
	VPBROADCASTQ X2, Y2
	XORL         CX, CX

next:
	VPXOR  (SI)(CX*1), Y2, Y0
	VPXOR  32(SI)(CX*1), Y2, Y1
	VPOR   Y1, Y0, Y0
	VPTEST Y0, Y0
	JNZ    done
	ADDQ   $64, CX
	CMPQ   CX, DX
	JB     next

done:
	VZEROUPPER
	MOVQ CX, ret+24(FP)
	RET

// func maxUnpackedAVX2(registers, packed *byte, n int, table *[64]byte)
// Each 32-bit word gets three packed bytes. Register i of the four then moves left by 2i bits.
TEXT ·maxUnpackedAVX2(SB), NOSPLIT, $0-32
	MOVQ           registers+0(FP), DI
	MOVQ           packed+8(FP), SI
	MOVQ           n+16(FP), DX
	MOVQ           table+24(FP), BX
	VBROADCASTI128 (BX), Y8
	SPLAT32(0x3f, X9, Y9)
	VPSLLD         $8, Y9, Y10
	VPSLLD         $16, Y9, Y11
	VPSLLD         $24, Y9, Y12

next:
	VMOVDQU     (SI), X0
	VINSERTI128 $1, 12(SI), Y0, Y0
	VPSHUFB     Y8, Y0, Y0
	VPSLLD      $2, Y0, Y1
	VPSLLD      $4, Y0, Y2
	VPSLLD      $6, Y0, Y3
	VPAND       Y9, Y0, Y0
	VPAND       Y10, Y1, Y1
	VPAND       Y11, Y2, Y2
	VPAND       Y12, Y3, Y3
	VPOR        Y1, Y0, Y0
	VPOR        Y3, Y2, Y2
	VPOR        Y2, Y0, Y0
	VPMAXUB     (DI), Y0, Y0
	VMOVDQU     Y0, (DI)
	ADDQ        $24, SI
	ADDQ        $32, DI
	SUBQ        $32, DX
	JNZ         next
	VZEROUPPER
	RET

// func maxUnpackedAVX512(registers, packed *byte, n int, table *[64]byte)
TEXT ·maxUnpackedAVX512(SB), NOSPLIT, $0-32
	MOVQ         registers+0(FP), DI
	MOVQ         packed+8(FP), SI
	MOVQ         n+16(FP), DX
	MOVQ         table+24(FP), BX
	VMOVDQU64    (BX), Z8
	SPLAT32(0x3f3f3f3f, X9, Z9)
	MOVQ         $0x322c2620120c0600, AX // the bit offsets of eight registers in two 32-bit words
	VPBROADCASTQ AX, Z10

next:
	VPERMB         (SI), Z8, Z0
	VPMULTISHIFTQB Z0, Z10, Z0
	VPANDQ         Z9, Z0, Z0
	VPMAXUB        (DI), Z0, Z0
	VMOVDQU64      Z0, (DI)
	ADDQ           $48, SI
	ADDQ           $64, DI
	SUBQ           $64, DX
	JNZ            next
	VZEROUPPER
	RET

// func maxPackedAVX2(dst, src *byte, n int, in, out *[16]byte)
// Each 16-bit word gets two whole registers, which are compared where they are. A store overwrites four bytes of the
// next step, so that step's bytes are loaded first, and are put back after the last step.
TEXT ·maxPackedAVX2(SB), NOSPLIT, $0-40
	MOVQ           dst+0(FP), DI
	MOVQ           src+8(FP), SI
	MOVQ           n+16(FP), DX
	MOVQ           in+24(FP), BX
	VBROADCASTI128 (BX), Y7
	MOVQ           out+32(FP), BX
	VBROADCASTI128 (BX), Y8
	SPLAT32(0x03f0003f, X9, Y9)   // the first and the third register
	SPLAT32(0xfc000fc0, X10, Y10) // the second and the fourth
	SPLAT32(0x01000001, X11, Y11) // the factors that join the two words
	VMOVDQU        (DI), X4

next:
	VINSERTI128  $1, 12(DI), Y4, Y0
	VMOVDQU      24(DI), X4
	VMOVDQU      (SI), X1
	VINSERTI128  $1, 12(SI), Y1, Y1
	VPSHUFB      Y7, Y0, Y0
	VPSHUFB      Y7, Y1, Y1
	VPAND        Y9, Y0, Y2
	VPAND        Y9, Y1, Y3
	VPAND        Y10, Y0, Y0
	VPAND        Y10, Y1, Y1
	VPMAXUW      Y3, Y2, Y2
	VPMAXUW      Y1, Y0, Y0
	VPOR         Y2, Y0, Y0
	VPMADDWD     Y11, Y0, Y0
	VPSHUFB      Y8, Y0, Y0
	VMOVDQU      X0, (DI)
	VEXTRACTI128 $1, Y0, 12(DI)
	ADDQ         $24, SI
	ADDQ         $24, DI
	SUBQ         $32, DX
	JNZ          next
	VMOVDQU      X4, (DI)
	VZEROUPPER
	RET

// func packAVX2(packed, registers *byte, n int, table *[16]byte)
// Two multiply-adds join four registers in the low 24 bits of a word.
TEXT ·packAVX2(SB), NOSPLIT, $0-32
	MOVQ           packed+0(FP), DI
	MOVQ           registers+8(FP), SI
	MOVQ           n+16(FP), DX
	MOVQ           table+24(FP), BX
	VBROADCASTI128 (BX), Y8
	SPLAT32(0x40014001, X9, Y9)
	SPLAT32(0x10000001, X10, Y10)

next:
	VMOVDQU      (SI), Y0
	VPMADDUBSW   Y9, Y0, Y0
	VPMADDWD     Y10, Y0, Y0
	VPSHUFB      Y8, Y0, Y0
	VMOVDQU      X0, (DI)
	VEXTRACTI128 $1, Y0, 12(DI)
	ADDQ         $32, SI
	ADDQ         $24, DI
	SUBQ         $32, DX
	JNZ          next
	VZEROUPPER
	RET

// func crcCarryless(p *byte, n int, constants *[4]uint64) uint16
// n is at least 8. If n is not a multiple of 8, the first word is padded with leading zeros, which do not change this
// CRC.
TEXT ·crcCarryless(SB), NOSPLIT, $0-26
	MOVQ    p+0(FP), SI
	MOVQ    n+8(FP), DX
	MOVQ    constants+16(FP), DI
	LEAQ    (SI)(DX*1), R8
	MOVQ    (SI), AX
	BSWAPQ  AX
	NEGQ    DX
	ANDQ    $7, DX
	LEAQ    0(DX*8), CX
	SHRQ    CX, AX
	SUBQ    DX, SI
	VMOVQ   AX, X0
	VMOVDQU (DI), X4
	VMOVDQU 16(DI), X5

next:
	ADDQ       $8, SI
	CMPQ       SI, R8
	JAE        reduce
	MOVQ       (SI), AX
	BSWAPQ     AX
	VMOVQ      AX, X3
	VPMOVZXDQ  X0, X0
	VPCLMULQDQ $0x00, X4, X0, X1
	VPCLMULQDQ $0x11, X4, X0, X0
	VPXOR      X3, X1, X1
	VPXOR      X1, X0, X0
	JMP        next

reduce:
	VPCLMULQDQ $0x00, X5, X0, X1
	VPSRLDQ    $8, X1, X1
	VPXOR      X1, X0, X0
	VPCLMULQDQ $0x10, X5, X0, X0
	VMOVQ      X0, AX
	MOVW       AX, ret+24(FP)
	RET
