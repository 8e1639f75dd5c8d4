/* Growing arrays, which begin as NULL and are released with free().
 *
 * One that grows only with ARRAY_GROW has space up to the next power of two, so its length is all
 * that has to be kept; elements may be removed. ARRAY_RESERVE keeps a capacity, for an array that
 * grows by several elements at once, or is often emptied and filled again.
 */
#ifndef DROVER_COMMON_ARRAY_H
#define DROVER_COMMON_ARRAY_H

#include <stdlib.h>
#include <string.h>

/* Makes space for array[n]. false: no memory, and the array is unchanged. */
#define ARRAY_GROW(array, n) array_grow(&(array), (n), sizeof *(array))

static inline bool array_grow(void *pointer, size_t n, size_t element_bytes)
{
	void *array;

	if (n & (n - 1))
		return true;
	memcpy(&array, pointer, sizeof array);
	/* cppcheck-suppress memleakOnRealloc ; *pointer still has the old array */
	if (!(array = realloc(array, (n ? 2 * n : 1) * element_bytes)))
		return false;
	memcpy(pointer, &array, sizeof array);
	return true;
}

/* Makes space for n elements; `capacity` is a size_t. false: no memory, and nothing has changed. */
#define ARRAY_RESERVE(array, capacity, n) array_reserve(&(array), &(capacity), (n), sizeof *(array))

static inline bool array_reserve(void *pointer, size_t *capacity, size_t n, size_t element_bytes)
{
	size_t larger = 2 * *capacity > n ? 2 * *capacity : n;
	void *array;

	if (n <= *capacity)
		return true;
	memcpy(&array, pointer, sizeof array);
	/* cppcheck-suppress memleakOnRealloc ; as above */
	if (!(array = reallocarray(array, larger, element_bytes)))
		return false;
	memcpy(pointer, &array, sizeof array);
	*capacity = larger;
	return true;
}

#endif
