/** For the errors of the user's code, which may quote a command line with the address of a database. */
export function withoutPasswords(text: string): string {
  return text
    .replaceAll(/(:\/\/[^\s:/]*:)[^\s/]*@/g, '$1***@')
    .replaceAll(/(password=)('[^']*'|"[^"]*"|[^\s&"']+)/gi, '$1***');
}
