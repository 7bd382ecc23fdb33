package io.quorate.admin.service;

/** A call has no valid credentials. Carries no stack trace. */
public final class LoginRefusedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public LoginRefusedException(String text) {
    super(text, null, false, false);
  }
}
