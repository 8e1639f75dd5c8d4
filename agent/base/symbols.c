#include "agent/base/symbols.h"

#include <fcntl.h>
#include <link.h>
#include <stddef.h>
#include <sys/mman.h>
#include <unistd.h>

static const char *map_program(void)
{
	int fd = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return NULL;
	void *file = mmap(NULL, (size_t)lseek(fd, 0, SEEK_END), PROT_READ, MAP_PRIVATE, fd, 0);
	close(fd);
	return file == MAP_FAILED ? NULL : file;
}

const char *symbols_function_at(uintptr_t offset)
{
	static const char *file;

	if (!file && !(file = map_program()))
		return NULL;
	const ElfW(Ehdr) *header = (const void *)file;
	const ElfW(Shdr) *sections = (const void *)(file + header->e_shoff);
	for (const ElfW(Shdr) *s = sections; s < sections + header->e_shnum; s++) {
		if (s->sh_type != SHT_SYMTAB)
			continue;
		const ElfW(Sym) *symbols = (const void *)(file + s->sh_offset);
		for (size_t i = 0; i < s->sh_size / sizeof *symbols; i++)
			if (ELF64_ST_TYPE(symbols[i].st_info) == STT_FUNC &&
			    offset - symbols[i].st_value < symbols[i].st_size)
				return file + sections[s->sh_link].sh_offset + symbols[i].st_name;
	}
	return NULL;
}
